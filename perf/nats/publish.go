package main

import (
	"context"
	"log"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/synadia-io/orbit.go/jetstreamext"
)

// A publisher sends a batch, and counts each record when the server has acknowledged it.
type publisher func(batch []*nats.Msg)

// newPublisher uses one of JetStream's three publishing APIs. The fastest one depends on the load and on the server's settings.
func newPublisher(api, address string, acked *tally) publisher {
	js := connect(address,
		jetstream.WithPublishAsyncAckHandler(func(_ jetstream.JetStream, message *nats.Msg, _ *jetstream.PubAck) { acked.count(message.Data) }),
		jetstream.WithPublishAsyncErrHandler(func(_ jetstream.JetStream, _ *nats.Msg, err error) { check(err) }))
	return func(batch []*nats.Msg) {
		switch api {
		case "async": // one acknowledgment per record, with up to 4,000 outstanding
			for _, message := range batch {
				must(js.PublishMsgAsync(message, jetstream.WithStallWait(timeout)))
			}
			return
		case "fast": // the server stores each record on arrival
			publishFast(js, batch)
		case "atomic": // with sync_interval always, a single server flushes per batch instead of per record
			must(jetstreamext.PublishMsgBatch(context.Background(), js, batch, jetstreamext.BatchFlowControl{AckTimeout: timeout}))
		default:
			log.Fatalf("unknown publishing API %q", api)
		}
		for _, message := range batch {
			acked.count(message.Data)
		}
	}
}

func publishFast(js jetstream.JetStream, batch []*nats.Msg) {
	fast := must(jetstreamext.NewFastPublisher(js, jetstreamext.FastPublishFlowControl{Flow: batchMax, MaxOutstandingAcks: 2, AckTimeout: timeout}))
	for _, message := range batch[:len(batch)-1] {
		must(fast.AddMsg(message))
	}
	must(fast.CommitMsg(context.Background(), batch[len(batch)-1]))
}
