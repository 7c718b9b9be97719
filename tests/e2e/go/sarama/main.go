// Sarama, driven by the end-to-end tests.
//
//	client tour BOOTSTRAP NAME MANY PROTOCOL...               what package tour says
//	client login BOOTSTRAP TOPIC CA MECHANISM USER PASSWORD   what package login says
//	client transact BOOTSTRAP NAME                            what suites/transaction_clients.py says
package main

import (
	"context"
	"errors"
	"os"
	"regexp"

	"github.com/IBM/sarama"

	"esc/e2e/login"
	"esc/e2e/tour"
)

type client struct {
	sarama.Client
	admin sarama.ClusterAdmin
}

func connect(bootstrap []string) (tour.Client, error) {
	config := sarama.NewConfig()
	config.Version = sarama.V4_0_0_0
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	inner, err := sarama.NewClient(bootstrap, config)
	if err != nil {
		return nil, err
	}
	admin, err := sarama.NewClusterAdminFromClient(inner)
	return &client{inner, admin}, err
}

func (c *client) Topics() ([]string, error) {
	topics, err := c.admin.ListTopics()
	var names []string
	for name := range topics {
		names = append(names, name)
	}
	return names, err
}

func (c *client) Create(topic string, partitions int) error {
	return c.admin.CreateTopic(topic, &sarama.TopicDetail{NumPartitions: int32(partitions), ReplicationFactor: 3}, false)
}

func (c *client) Send(records []tour.Record) (int, error) {
	producer, err := sarama.NewSyncProducerFromClient(c.Client)
	if err != nil {
		return 0, err
	}
	defer producer.Close()
	var all []*sarama.ProducerMessage
	for _, r := range records {
		all = append(all, &sarama.ProducerMessage{Topic: r.Topic, Partition: int32(r.Partition), Value: sarama.StringEncoder(r.Value)})
	}
	err = producer.SendMessages(all)
	var failed sarama.ProducerErrors
	errors.As(err, &failed)
	return len(all) - len(failed), err
}

// reader is a sarama.ConsumerGroupHandler. Its claims run side by side.
type reader struct {
	records chan *sarama.ConsumerMessage
}

func (r *reader) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (r *reader) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (r *reader) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for {
		select {
		case record, open := <-claim.Messages():
			if !open {
				return nil
			}
			select {
			case r.records <- record:
				session.MarkMessage(record, "")
			case <-session.Context().Done():
				return nil
			}
		case <-session.Context().Done():
			return nil
		}
	}
}

func (c *client) Read(group, _, topic string, isEnough func(topic, value string) bool) error {
	names := []string{topic}
	if topic[0] == '^' { // it subscribes to names only
		pattern := regexp.MustCompile(topic)
		all, err := c.Topics()
		if err != nil {
			return err
		}
		names = nil
		for _, name := range all {
			if pattern.MatchString(name) {
				names = append(names, name)
			}
		}
	}
	member, err := sarama.NewConsumerGroupFromClient(group, c.Client)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), tour.Patience)
	defer cancel()
	handler, ended := &reader{make(chan *sarama.ConsumerMessage)}, make(chan error, 1)
	go func() {
		var err error
		for ctx.Err() == nil && err == nil {
			err = member.Consume(ctx, names, handler)
		}
		ended <- err
	}()
	for enough := false; !enough; {
		select {
		case record := <-handler.records:
			enough = isEnough(record.Topic, string(record.Value))
		case err := <-ended:
			return errors.Join(err, member.Close())
		}
	}
	cancel()
	return errors.Join(<-ended, member.Close())
}

func (c *client) Partitions(topic string) (int, error) {
	topics, err := c.admin.DescribeTopics([]string{topic})
	if err != nil {
		return 0, err
	}
	return len(topics[0].Partitions), nil
}

func (c *client) SetRetention(topic, value string) error {
	return c.admin.IncrementalAlterConfig(sarama.TopicResource, topic, map[string]sarama.IncrementalAlterConfigsEntry{
		"retention.ms": {Operation: sarama.IncrementalAlterConfigsOperationSet, Value: &value}}, false)
}

func (c *client) Retention(topic string) (string, error) {
	entries, err := c.admin.DescribeConfig(sarama.ConfigResource{Type: sarama.TopicResource, Name: topic, ConfigNames: []string{"retention.ms"}})
	if err != nil || len(entries) == 0 {
		return "", err
	}
	return entries[0].Value, nil
}

func (c *client) Groups() ([]string, error) {
	groups, err := c.admin.ListConsumerGroups()
	var names []string
	for name := range groups {
		names = append(names, name)
	}
	return names, err
}

func (c *client) GroupState(group string) (string, error) {
	groups, err := c.admin.DescribeConsumerGroups([]string{group})
	if err != nil {
		return "", err
	}
	return groups[0].State, nil
}

func (c *client) Committed(group, topic string) (int64, error) {
	answers, err := c.admin.ListConsumerGroupOffsetsBatch(map[string]map[string][]int32{group: nil})
	if err != nil {
		return 0, err
	}
	var sum int64
	for _, partition := range answers[group].Blocks[topic] {
		sum += partition.Offset
	}
	return sum, nil
}

func (c *client) DeleteRecords(topic string, before int64) (int64, error) {
	if err := c.admin.DeleteRecords(topic, map[int32]int64{0: before}); err != nil {
		return 0, err
	}
	return c.GetOffset(topic, 0, sarama.OffsetOldest)
}

func (c *client) DeleteGroup(group string) error { return c.admin.DeleteConsumerGroup(group) }

func (c *client) DeleteTopic(topic string) error { return c.admin.DeleteTopic(topic) }

func main() {
	if os.Args[1] == "login" {
		login.Run(os.Args[2:], enter)
		return
	}
	if os.Args[1] == "transact" {
		transact(os.Args[2], os.Args[3])
		return
	}
	tour.Run("github.com/IBM/sarama", os.Args[2:], connect)
}
