// kafka-go, driven by the end-to-end tests.
//
//	client tour BOOTSTRAP NAME MANY PROTOCOL...               what package tour says
//	client login BOOTSTRAP TOPIC CA MECHANISM USER PASSWORD   what package login says
//	client read BOOTSTRAP TOPIC LAST                          prints the values of partition 0 up to LAST
package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/segmentio/kafka-go"

	"esc/e2e/login"
	"esc/e2e/tour"
)

type client struct {
	*kafka.Client
	bootstrap []string
}

var always = context.Background()

func connect(bootstrap []string) (tour.Client, error) {
	return &client{&kafka.Client{Addr: kafka.TCP(bootstrap...)}, bootstrap}, nil
}

func (c *client) Topics() ([]string, error) {
	answer, err := c.Metadata(always, &kafka.MetadataRequest{})
	if err != nil {
		return nil, err
	}
	var names []string
	for _, topic := range answer.Topics {
		names = append(names, topic.Name)
	}
	return names, nil
}

func (c *client) Create(topic string, partitions int) error {
	answer, err := c.CreateTopics(always, &kafka.CreateTopicsRequest{
		Topics: []kafka.TopicConfig{{Topic: topic, NumPartitions: partitions, ReplicationFactor: 3}}})
	if err != nil {
		return err
	}
	return answer.Errors[topic]
}

// as is a kafka.Balancer that leaves each record where it was meant to be.
type as struct{}

func (as) Balance(message kafka.Message, partitions ...int) int {
	return int(message.Key[0]-'0') % len(partitions)
}

func (c *client) Send(records []tour.Record) (int, error) {
	writer := kafka.Writer{Addr: c.Addr, RequiredAcks: kafka.RequireAll, Balancer: as{}}
	defer writer.Close()
	var all []kafka.Message
	for _, r := range records {
		all = append(all, kafka.Message{Topic: r.Topic, Key: []byte{'0' + byte(r.Partition)}, Value: []byte(r.Value)})
	}
	err := writer.WriteMessages(always, all...)
	var failed kafka.WriteErrors
	if errors.As(err, &failed) {
		return len(all) - failed.Count(), err
	}
	return len(all), err
}

func (c *client) Read(group, _, topic string, isEnough func(topic, value string) bool) error {
	if topic[0] == '^' {
		return tour.ErrNotOffered // it subscribes to names, and has connections of its own for each partition
	}
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: c.bootstrap, GroupID: group, GroupTopics: []string{topic}, StartOffset: kafka.FirstOffset})
	ctx, cancel := context.WithTimeout(always, tour.Patience)
	defer cancel()
	var read []kafka.Message
	for enough := false; !enough; {
		record, err := reader.FetchMessage(ctx)
		if err != nil {
			return errors.Join(err, reader.Close())
		}
		read = append(read, record)
		enough = isEnough(record.Topic, string(record.Value))
	}
	return errors.Join(reader.CommitMessages(ctx, read...), reader.Close())
}

func (c *client) Partitions(topic string) (int, error) {
	answer, err := c.Metadata(always, &kafka.MetadataRequest{Topics: []string{topic}})
	if err != nil {
		return 0, err
	}
	return len(answer.Topics[0].Partitions), answer.Topics[0].Error
}

func (c *client) SetRetention(topic, value string) error {
	answer, err := c.IncrementalAlterConfigs(always, &kafka.IncrementalAlterConfigsRequest{
		Resources: []kafka.IncrementalAlterConfigsRequestResource{{ResourceType: kafka.ResourceTypeTopic, ResourceName: topic,
			Configs: []kafka.IncrementalAlterConfigsRequestConfig{{Name: "retention.ms", Value: value, ConfigOperation: kafka.ConfigOperationSet}}}}})
	if err != nil {
		return err
	}
	return answer.Resources[0].Error
}

func (c *client) Retention(topic string) (string, error) {
	answer, err := c.DescribeConfigs(always, &kafka.DescribeConfigsRequest{Resources: []kafka.DescribeConfigRequestResource{{
		ResourceType: kafka.ResourceTypeTopic, ResourceName: topic, ConfigNames: []string{"retention.ms"}}}})
	if err != nil || answer.Resources[0].Error != nil || len(answer.Resources[0].ConfigEntries) == 0 {
		return "", err
	}
	return answer.Resources[0].ConfigEntries[0].ConfigValue, nil
}

func (c *client) Groups() ([]string, error) {
	answer, err := c.ListGroups(always, &kafka.ListGroupsRequest{})
	if err != nil {
		return nil, err
	}
	var names []string
	for _, group := range answer.Groups {
		names = append(names, group.GroupID)
	}
	return names, nil
}

func (c *client) GroupState(group string) (string, error) {
	answer, err := c.DescribeGroups(always, &kafka.DescribeGroupsRequest{GroupIDs: []string{group}})
	if err != nil {
		return "", err
	}
	return answer.Groups[0].GroupState, answer.Groups[0].Error
}

func (c *client) Committed(group, topic string) (int64, error) {
	offsets, err := c.ConsumerOffsets(always, kafka.TopicAndGroup{Topic: topic, GroupId: group})
	var sum int64
	for _, offset := range offsets {
		sum += offset
	}
	return sum, err
}

func (c *client) DeleteRecords(string, int64) (int64, error) { return 0, tour.ErrNotOffered }

func (c *client) DeleteGroup(group string) error {
	answer, err := c.DeleteGroups(always, &kafka.DeleteGroupsRequest{GroupIDs: []string{group}})
	if err != nil {
		return err
	}
	return answer.Errors[group]
}

func (c *client) DeleteTopic(topic string) error {
	answer, err := c.DeleteTopics(always, &kafka.DeleteTopicsRequest{Topics: []string{topic}})
	if err != nil {
		return err
	}
	return answer.Errors[topic]
}

func readUntil(bootstrap, topic, last string) {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: []string{bootstrap}, Topic: topic, IsolationLevel: kafka.ReadCommitted})
	for value := ""; value != last; {
		message, err := reader.ReadMessage(always)
		if err != nil {
			panic(err)
		}
		value = string(message.Value)
		fmt.Println(value)
	}
}

func main() {
	if os.Args[1] == "read" {
		readUntil(os.Args[2], os.Args[3], os.Args[4])
		return
	}
	if os.Args[1] == "login" {
		login.Run(os.Args[2:], enter)
		return
	}
	tour.Run("github.com/segmentio/kafka-go", os.Args[2:], connect)
}
