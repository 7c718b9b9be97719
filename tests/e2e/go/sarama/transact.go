package main

import (
	"fmt"
	"log"
	"strings"

	"github.com/IBM/sarama"
)

func must(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func transact(bootstrap, name string) {
	config := sarama.NewConfig()
	config.Version = sarama.V4_0_0_0
	config.Net.MaxOpenRequests = 1
	config.Producer.Idempotent = true
	config.Producer.Transaction.ID = name
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Return.Successes = true
	config.Producer.Partitioner = sarama.NewManualPartitioner
	config.Consumer.IsolationLevel = sarama.ReadCommitted
	producer, err := sarama.NewSyncProducer(strings.Split(bootstrap, ","), config)
	must(err)
	for number, value := range []string{"first", "aborted", "last"} {
		must(producer.BeginTxn())
		for partition := range int32(3) {
			_, _, err = producer.SendMessage(&sarama.ProducerMessage{Topic: name, Partition: partition, Value: sarama.StringEncoder(value)})
			must(err)
		}
		if value != "last" {
			must(producer.AddMessageToTxn(&sarama.ConsumerMessage{Topic: "input", Offset: int64(number)}, name, nil))
		}
		if value == "aborted" {
			must(producer.AbortTxn())
		} else {
			must(producer.CommitTxn())
		}
	}
	consumer, err := sarama.NewConsumer(strings.Split(bootstrap, ","), config)
	must(err)
	for partition := range int32(3) {
		reader, err := consumer.ConsumePartition(name, partition, sarama.OffsetOldest)
		must(err)
		for message := range reader.Messages() {
			fmt.Printf("%d %s\n", partition, message.Value)
			if string(message.Value) == "last" {
				break
			}
		}
	}
}
