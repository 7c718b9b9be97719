package main

import (
	"context"
	"fmt"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Offsets are those of what its session has polled: one record of the input for each transaction that has any.
func transact(bootstrap []string, name string) {
	ctx := context.Background()
	session, err := kgo.NewGroupTransactSession(kgo.SeedBrokers(bootstrap...), kgo.TransactionalID(name), kgo.ConsumerGroup(name),
		kgo.ConsumeTopics("input"), kgo.RecordPartitioner(kgo.ManualPartitioner()))
	must(err)
	defer session.Close()
	for _, value := range []string{"first", "aborted", "last"} {
		if value != "last" {
			must(session.PollRecords(ctx, 1).Err())
		}
		must(session.Begin())
		for partition := range int32(3) {
			must(session.ProduceSync(ctx, &kgo.Record{Topic: name, Partition: partition, Value: []byte(value)}).FirstErr())
		}
		_, err = session.End(ctx, value != "aborted")
		must(err)
	}
	reader, err := kgo.NewClient(kgo.SeedBrokers(bootstrap...), kgo.ConsumeTopics(name), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	must(err)
	defer reader.Close()
	for ended := 0; ended < 3; {
		for _, record := range reader.PollFetches(ctx).Records() {
			fmt.Printf("%d %s\n", record.Partition, record.Value)
			if string(record.Value) == "last" {
				ended++
			}
		}
	}
}
