// The load program for librdkafka. perf/stock_clients.py describes its arguments, commands and output.
#include <librdkafka/rdkafka.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cmath>
#include <cstdint>
#include <cstdlib>
#include <cstring>
#include <iostream>
#include <random>
#include <string>
#include <thread>
#include <utility>
#include <vector>

namespace {

constexpr std::int64_t kSecond = 1'000'000'000;

struct Load {
  std::string producer_bootstrap, consumer_bootstrap;
  const char* topic;
  int partitions, record_bytes, producers, consumers, rate;
  bool keyed;
  std::atomic<std::int64_t> from{INT64_MAX}, until{INT64_MAX};  // the measured interval
  std::atomic<std::int64_t> sent{0}, unsent{0}, received{0};
  std::atomic<bool> drained{false};
};

std::int64_t now_ns() {
  return std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
}

[[noreturn]] void fail(const char* reason) {
  std::cerr << "librdkafka: " << reason << '\n';
  std::_Exit(1);
}

// Each producer and each consumer has a tally of its own.
struct Tally {
  const Load* load = nullptr;
  std::uint64_t records = 0, checksum = 0, measured = 0;
  std::array<std::uint64_t, 4096> buckets{};

  void count(const rd_kafka_message_t& message) {
    if (message.err != RD_KAFKA_RESP_ERR_NO_ERROR) fail(rd_kafka_err2str(message.err));
    const std::int64_t now = now_ns();
    std::int64_t intended = 0;
    if (message.len < sizeof intended) fail("the topic has records of another producer");
    std::memcpy(&intended, message.payload, sizeof intended);
    ++records;
    checksum += static_cast<std::uint64_t>(intended);
    if (now < load->from) return;
    if (now < load->until) ++measured;
    const double latency = std::max(static_cast<double>(now - intended), 1.0);
    ++buckets.at(static_cast<std::size_t>(std::ceil(128 * std::log(latency))));
  }
};

void print_total(const char* name, const std::vector<Tally>& tallies) {
  Tally total;
  for (const Tally& tally : tallies) {
    total.records += tally.records;
    total.checksum += tally.checksum;
    total.measured += tally.measured;
    for (std::size_t i = 0; i < total.buckets.size(); ++i) total.buckets[i] += tally.buckets[i];
  }
  std::cout << ", \"" << name << "\": {\"records\": " << total.records << ", \"checksum\": " << total.checksum
            << ", \"measured\": " << total.measured << ", \"buckets\": [";
  for (std::size_t i = 0; i < total.buckets.size(); ++i) std::cout << (i > 0 ? "," : "") << total.buckets[i];
  std::cout << "]}";
}

rd_kafka_t* new_client(rd_kafka_type_t type, Tally& tally,
                       std::vector<std::pair<const char*, const char*>> settings) {
  const std::string& bootstrap =
      type == RD_KAFKA_PRODUCER ? tally.load->producer_bootstrap : tally.load->consumer_bootstrap;
  settings.emplace_back("bootstrap.servers", bootstrap.c_str());
  settings.emplace_back("socket.nagle.disable", "true");  // as in the Java client
  std::array<char, 512> error{};
  rd_kafka_conf_t* conf = rd_kafka_conf_new();
  for (const auto& [key, value] : settings) {
    if (rd_kafka_conf_set(conf, key, value, error.data(), error.size()) != RD_KAFKA_CONF_OK)
      fail(error.data());
  }
  if (type == RD_KAFKA_PRODUCER) {
    rd_kafka_conf_set_opaque(conf, &tally);
    rd_kafka_conf_set_dr_msg_cb(conf, [](rd_kafka_t*, const rd_kafka_message_t* message, void* opaque) {
      static_cast<Tally*>(opaque)->count(*message);
    });
  }
  rd_kafka_t* client = rd_kafka_new(type, conf, error.data(), error.size());
  if (client == nullptr) fail(error.data());
  return client;
}

void send_records(Load& load, rd_kafka_topic_t* topic) {
  std::vector<char> value(static_cast<std::size_t>(load.record_bytes));
  std::minstd_rand generator;
  for (char& byte : value) byte = static_cast<char>(generator());
  const double interval = load.rate > 0 ? 1e9 * load.producers / load.rate : 0;
  const std::int64_t began = now_ns();
  for (std::int64_t number = 0;; ++number) {
    const std::int64_t now = now_ns();
    const std::int64_t intended =
        load.rate > 0 ? began + std::lround(static_cast<double>(number) * interval) : now;
    if (intended >= load.until) return;
    if (now - kSecond > load.until) {
      load.unsent += std::lround(std::ceil(static_cast<double>(load.until - intended) / interval));
      return;
    }
    std::this_thread::sleep_for(std::chrono::nanoseconds(intended - now));
    std::memcpy(value.data(), &intended, sizeof intended);
    if (rd_kafka_produce(topic, RD_KAFKA_PARTITION_UA, RD_KAFKA_MSG_F_COPY | RD_KAFKA_MSG_F_BLOCK,
                         value.data(), value.size(), load.keyed ? &number : nullptr,
                         load.keyed ? sizeof number : 0, nullptr) != 0) {
      fail(rd_kafka_err2str(rd_kafka_last_error()));
    }
    ++load.sent;
  }
}

void produce(Load& load, Tally& tally) {
  // The send buffer has the size of the Java client's.
  rd_kafka_t* client = new_client(RD_KAFKA_PRODUCER, tally,
                                  {{"enable.idempotence", "true"},
                                   {"acks", "all"},
                                   {"linger.ms", "1"},
                                   {"batch.size", "131072"},
                                   {"queue.buffering.max.kbytes", "32768"}});
  rd_kafka_topic_t* topic = rd_kafka_topic_new(client, load.topic, nullptr);
  std::atomic<bool> sending{true};
  std::thread delivery_reports([&] {
    while (sending || rd_kafka_outq_len(client) > 0) rd_kafka_poll(client, 100);
  });
  send_records(load, topic);
  sending = false;
  delivery_reports.join();
  rd_kafka_topic_destroy(topic);
  rd_kafka_destroy(client);
}

void consume(Load& load, Tally& tally, int number) {
  // librdkafka pauses fetching for up to a second when its queue is full, so the queue is large. The Java
  // client also checks CRCs.
  rd_kafka_t* client = new_client(RD_KAFKA_CONSUMER, tally,
                                  {{"queued.min.messages", "1000000"},
                                   {"queued.max.messages.kbytes", "1048576"},
                                   {"check.crcs", "true"}});
  rd_kafka_topic_t* topic = rd_kafka_topic_new(client, load.topic, nullptr);
  rd_kafka_queue_t* queue = rd_kafka_queue_new(client);
  for (int partition = number; partition < load.partitions; partition += load.consumers) {
    if (rd_kafka_consume_start_queue(topic, partition, 0, queue) != 0)
      fail(rd_kafka_err2str(rd_kafka_last_error()));
  }
  while (!load.drained) {
    rd_kafka_message_t* message = rd_kafka_consume_queue(queue, 100);
    if (message == nullptr) continue;
    tally.count(*message);
    rd_kafka_message_destroy(message);
    ++load.received;
  }
  for (int partition = number; partition < load.partitions; partition += load.consumers)
    rd_kafka_consume_stop(topic, partition);
  rd_kafka_queue_destroy(queue);
  rd_kafka_topic_destroy(topic);
  rd_kafka_destroy(client);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 9 || std::stoi(argv[4]) < 8) fail("invalid arguments; see perf/stock_clients.py");
  const std::string address = argv[1];
  const std::size_t slash = address.find('/');
  Load load{.producer_bootstrap = address.substr(0, slash),
            .consumer_bootstrap = slash == std::string::npos ? address : address.substr(slash + 1),
            .topic = argv[2],
            .partitions = std::stoi(argv[3]),
            .record_bytes = std::stoi(argv[4]),
            .producers = std::stoi(argv[5]),
            .consumers = std::stoi(argv[6]),
            .rate = std::stoi(argv[7]),
            .keyed = std::stoi(argv[8]) != 0};
  std::vector<Tally> acked(static_cast<std::size_t>(load.producers), Tally{.load = &load});
  std::vector<Tally> consumed(static_cast<std::size_t>(load.consumers), Tally{.load = &load});
  std::vector<std::thread> producers, consumers;
  for (Tally& tally : consumed)
    consumers.emplace_back(consume, std::ref(load), std::ref(tally), static_cast<int>(consumers.size()));
  for (Tally& tally : acked) producers.emplace_back(produce, std::ref(load), std::ref(tally));
  for (std::string command; std::getline(std::cin, command);) {
    if (command == "start") load.from = now_ns();
    std::cout << load.sent << '\n' << std::flush;
  }
  load.until = now_ns();
  for (std::thread& thread : producers) thread.join();
  while (load.consumers > 0 && load.received < load.sent && now_ns() - load.until < 120 * kSecond) {
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  load.drained = true;
  for (std::thread& thread : consumers) thread.join();
  std::cout << "{\"unsent\": " << load.unsent;
  print_total("acked", acked);
  print_total("consumed", consumed);
  std::cout << "}\n";
}
