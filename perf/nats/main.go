// The load program for NATS JetStream. perf/stock_clients.py describes its arguments, commands and output.
// An additional first argument names the publishing API (see publish.go).
//
// Each producer has its own stream and, unless CONSUMERS is 0, its own consumer. Subjects take the place of partitions.
// The program creates the streams with one replica per address, and deletes them at the end.
package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"log"
	"math"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

const (
	timeout  = 2 * time.Minute
	batchMax = 1000 // the server's limit for an atomic batch
	prefetch = 10000
)

var (
	epoch        = time.Now()
	from, until  atomic.Int64 // the measured interval
	sent, unsent atomic.Int64
)

func now() int64 { return int64(time.Since(epoch)) }

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

type tally struct {
	mutex    sync.Mutex
	Records  int64       `json:"records"`
	Checksum int64       `json:"checksum"`
	Measured int64       `json:"measured"`
	Buckets  [4096]int64 `json:"buckets"`
}

func (t *tally) count(record []byte) {
	arrived, intended := now(), int64(binary.BigEndian.Uint64(record))
	bucket := int(math.Ceil(128 * math.Log(float64(max(arrived-intended, 1)))))
	t.mutex.Lock()
	defer t.mutex.Unlock()
	t.Records++
	t.Checksum += intended
	if arrived >= from.Load() {
		t.Buckets[bucket]++
		if arrived < until.Load() {
			t.Measured++
		}
	}
}

// awaitAll waits until the tally includes every record that was sent, or until the timeout.
func (t *tally) awaitAll() bool {
	for deadline := time.Now().Add(timeout); time.Now().Before(deadline); time.Sleep(10 * time.Millisecond) {
		t.mutex.Lock()
		complete := t.Records >= sent.Load()
		t.mutex.Unlock()
		if complete {
			return true
		}
	}
	return false
}

func connect(address string, options ...jetstream.JetStreamOpt) jetstream.JetStream {
	return must(jetstream.New(must(nats.Connect(address)), append(options, jetstream.WithDefaultTimeout(timeout))...))
}

// createStream returns the address of the stream's leader. A client of another node would pay for an extra hop.
func createStream(admin jetstream.JetStream, addresses []string, name, api string) string {
	config := jetstream.StreamConfig{Name: name, Subjects: []string{name + ".*"}, Storage: jetstream.FileStorage,
		Replicas: len(addresses), AllowBatchPublish: api == "fast", AllowAtomicPublish: api == "atomic"}
	stream := must(admin.CreateStream(context.Background(), config))
	if len(addresses) == 1 {
		return addresses[0]
	}
	return addresses[must(strconv.Atoi(strings.TrimPrefix(stream.CachedInfo().Cluster.Leader, "node-")))-1]
}

// produce publishes all records that are due as one batch. An interval of 0 nanoseconds selects the maximum rate.
func produce(publish publisher, subjects []string, recordBytes int, interval float64, keyed bool) {
	value := make([]byte, recordBytes)
	must(rand.Read(value))
	run := max(131072/recordBytes, 1) // consecutive records per subject, as with Kafka's sticky partitioner
	if keyed {
		run = 1
	}
	began, number := now(), 0
	due := func() int64 {
		if interval == 0 {
			return now()
		}
		return began + int64(float64(number)*interval)
	}
	for due() < until.Load() {
		if interval > 0 && now()-int64(time.Second) > until.Load() {
			unsent.Add(int64(math.Ceil(float64(until.Load()-due()) / interval)))
			return
		}
		time.Sleep(time.Duration(due() - now()))
		var batch []*nats.Msg
		for ; len(batch) == 0 || len(batch) < batchMax && due() <= now(); number++ {
			binary.BigEndian.PutUint64(value, uint64(due()))
			batch = append(batch, &nats.Msg{Subject: subjects[number/run%len(subjects)], Data: bytes.Clone(value)})
		}
		sent.Add(int64(len(batch)))
		publish(batch)
	}
}

func main() {
	if len(os.Args) != 10 {
		log.Fatal("invalid arguments; see perf/stock_clients.py")
	}
	number := func(index int) int { return must(strconv.Atoi(os.Args[index])) }
	api, addresses, topic := os.Args[1], strings.Split(os.Args[2], ","), os.Args[3]
	partitions, recordBytes, streams, consuming, rate, keyed := number(4), number(5), number(6), number(7) > 0, number(8), number(9) > 0
	interval := 0.0
	if rate > 0 {
		interval = 1e9 * float64(streams) / float64(rate)
	}
	from.Store(math.MaxInt64)
	until.Store(math.MaxInt64)
	var acked, consumed tally
	var producers sync.WaitGroup
	admin, ready := connect(addresses[0]), make(chan struct{})
	for stream := range streams {
		name := fmt.Sprintf("%s-%d", topic, stream)
		leader := createStream(admin, addresses, name, api)
		defer func() { check(admin.DeleteStream(context.Background(), name)) }()
		var subjects []string
		for partition := stream; partition < max(partitions, streams); partition += streams {
			subjects = append(subjects, fmt.Sprintf("%s.%d", name, partition))
		}
		if consuming {
			// An ordered consumer sends no acknowledgments, like a Kafka consumer that commits no offsets.
			consumer := must(connect(leader).OrderedConsumer(context.Background(), name, jetstream.OrderedConsumerConfig{}))
			defer must(consumer.Consume(func(message jetstream.Msg) { consumed.count(message.Data()) }, jetstream.PullMaxMessages(prefetch))).Stop()
		}
		publish := newPublisher(api, leader, &acked)
		producers.Go(func() {
			<-ready
			produce(publish, subjects, recordBytes, interval, keyed)
		})
	}
	close(ready)
	for commands := bufio.NewScanner(os.Stdin); commands.Scan(); fmt.Println(sent.Load()) {
		if commands.Text() == "start" {
			from.Store(now())
		}
	}
	until.Store(now())
	producers.Wait()
	if !acked.awaitAll() {
		log.Fatal("the server did not acknowledge every record")
	}
	if consuming {
		consumed.awaitAll() // the caller reports missing records
	}
	check(json.NewEncoder(os.Stdout).Encode(map[string]any{"unsent": unsent.Load(), "acked": &acked, "consumed": &consumed}))
}
