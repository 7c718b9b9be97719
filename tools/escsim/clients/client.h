// The base of the simulated Kafka clients, which implements leader discovery.
//
// Each client is a separate host with one event loop. It requests metadata from any node, and refreshes it
// after an error, a disconnect or a timeout.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "consumer_session.h"
#include "esc/base/prng.h"
#include "esc/client/link.h"
#include "esc/client/reply.h"
#include "esc/wire/api/create_topics.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/api/list_offsets.h"
#include "esc/wire/error_code.h"
#include "esc/wire/record_batch.h"
#include "world/host.h"

namespace esc::escsim {

using KafkaLink = client::Link;
using client::Reply;

// Clocks of nodes are hours apart: no record may be refused as one from the future.
inline constexpr wire::CreateTopicsRequest::Config kAnyClock = {.name = "message.timestamp.after.max.ms",
                                                                .value = "9223372036854775807"};

class Client {
 public:
  Client(World& world, std::uint32_t host_number, std::string name, Prng prng);
  virtual ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  void start() { loop_->start(); }
  // Nothing new is begun; answers that are still out are awaited.
  void stop() { stopping_ = true; }
  [[nodiscard]] virtual bool quiet() const = 0;
  // For the report of a stuck phase.
  [[nodiscard]] std::string state() const;

 protected:
  static constexpr Nanos kCallTimeout = 1500 * kMillisecond;
  static constexpr Nanos kErrorPause = 20 * kMillisecond;

  // One turn of the client's own logic; returns when it wants the next one at the latest.
  virtual Nanos work(Nanos now) = 0;
  // The link to the partition's leader; null while nobody is known (metadata are being asked for).
  [[nodiscard]] KafkaLink* leader_link(std::int32_t partition);
  // The same as a node; 0: nobody is known.
  [[nodiscard]] std::int32_t leader_of(std::int32_t partition);
  // The node to fetch from, and the rack to name in the request.
  struct Source {
    NodeId node;
    std::string rack;
    bool any_replica = false;  // the node may respond as a follower
  };
  // Returns the partition's leader, which must be known. With racks, it often returns any node instead, as if
  // the leader had named it.
  [[nodiscard]] Source choose_source(std::int32_t partition);
  // Whether they have the same leader, as far as is known.
  [[nodiscard]] bool led_together(std::int32_t partition, std::int32_t other) const;
  // In which the leader leads, as the newest metadata had it; -1: not to be told to anybody.
  [[nodiscard]] std::int32_t epoch_of(std::int32_t partition) const;
  // What is known about the leader was wrong.
  void forget_leaders() { leaders_.clear(); }
  [[nodiscard]] bool stopping() const { return stopping_; }
  // Creates the topic; `done` hears whether it exists.
  void create_topic(std::span<const wire::CreateTopicsRequest::Config> configs,
                    std::function<void(bool)> done, std::int32_t partitions = 1);
  // Asks any node about the topic.
  void call_metadata(std::int16_t version, KafkaLink::ResponseHandler answer);
  [[nodiscard]] std::int32_t any_node();
  [[nodiscard]] KafkaLink* any_link() { return link_to(any_node()); }
  // A spare connection is a second one to the same node.
  [[nodiscard]] KafkaLink* link_to(std::int32_t node, bool spare = false);
  // The next request to each node then uses a new connection.
  void close_links();
  // A request that the network holds up: the client gives up its connection to the node, and `call` uses it
  // after the delay. False: there is no idle connection.
  [[nodiscard]] bool call_late(std::int32_t node, Nanos delay, std::function<void(KafkaLink&)> call);
  [[nodiscard]] bool has_late_calls() const { return !late_.empty(); }

  World& world_;
  std::string_view topic_ = kTopic;
  std::uint16_t port_ = kKafkaPort;  // of the nodes
  const std::string name_;
  Prng prng_;
  sim::HostClock host_clock_;
  std::unique_ptr<sim::SimLoop> loop_;

 private:
  struct Late {
    std::unique_ptr<KafkaLink> link;
    Nanos at = 0;
    std::function<void(KafkaLink&)> call;  // null once it is sent
  };
  void run();
  [[nodiscard]] Nanos send_late(Nanos now);
  void ask_metadata();

  sim::FileSystem files_;
  std::map<std::int32_t, std::unique_ptr<KafkaLink>> links_;  // by node, negated for a spare one
  std::vector<std::unique_ptr<KafkaLink>> closing_;
  std::vector<Late> late_;
  std::map<std::int32_t, std::int32_t> leaders_;  // partition -> node
  std::map<std::int32_t, std::int32_t> epochs_;   // the latest leader epoch of each partition
  bool asking_ = false;
  Nanos ask_at_ = 0;
  bool stopping_ = false;
};

// Creates the topic, then rests.
class Admin final : public Client {
 public:
  using Client::Client;
  [[nodiscard]] bool quiet() const override { return created_; }

 private:
  Nanos work(Nanos now) override;
  bool created_ = false;
  bool asking_ = false;
  Nanos next_ = 0;
};

// Sends numbered records to some partitions; tells the model what was acknowledged.
class Sender : public Client {
 public:
  using Client::Client;
  [[nodiscard]] std::uint64_t acknowledged() const { return acknowledged_; }

 protected:
  // A batch of fresh records, numbered from `next_number` on, as the model knows them from now on.
  struct Batch {
    std::vector<std::byte> bytes;
    std::vector<std::uint64_t> numbers;
  };
  [[nodiscard]] Batch make_batch(std::uint64_t& next_number, const wire::BatchOptions& options);
  void send(std::int32_t partition, ByteView batch, KafkaLink::ResponseHandler answer);
  // To whomever that leads.
  void send_by(KafkaLink& link, std::int32_t partition, ByteView batch, KafkaLink::ResponseHandler answer);
  // Several partitions of one leader in one request.
  struct Part {
    std::int32_t partition = 0;
    Batch batch;
  };
  void send(std::span<const Part> parts, KafkaLink::ResponseHandler answer);
  // The partition's part of a Produce answer; nothing when it is malformed, which is a failure.
  struct Outcome {
    wire::ErrorCode code;
    std::int64_t base_offset;
    WallMs append_time = -1;
  };
  [[nodiscard]] std::optional<Outcome> outcome(ByteView body);
  // Returns the outcome of each part, in order.
  [[nodiscard]] std::optional<std::vector<Outcome>> outcomes(ByteView body, std::span<const Part> parts);
  void report_acknowledged(std::int32_t partition, std::int64_t base_offset,
                           const std::vector<std::uint64_t>& numbers);

  std::vector<std::byte> scratch_ = std::vector<std::byte>(16 * 1024);  // a batch while it is built
  std::vector<std::byte> value_;
  std::uint64_t acknowledged_ = 0;
};

// Sends each record once.
class Producer final : public Sender {
 public:
  Producer(World& world, std::uint32_t host_number, std::string name, Prng prng, std::uint64_t first_number);
  [[nodiscard]] bool quiet() const override { return in_flight_ == 0; }

 private:
  Nanos work(Nanos now) override;
  void send_batches(std::int32_t partition);
  void on_response(std::span<const Part> parts, const ByteView* body);
  void on_outcome(const Part& part, const Outcome& result);
  void read_behind(const Part& part);

  std::uint64_t next_number_;
  std::map<std::uint64_t, std::int64_t>
      ends_;  // for read_behind(), by the first record of a batch; 0 if unknown
  std::uint32_t in_flight_ = 0;
  Nanos next_send_ = 0;
};

// Repeats every batch until it is acknowledged, as clients with enable.idempotence do: in order, at most five
// of a partition at once. None of its records may stand twice, and in the end all stand once.
class IdempotentProducer final : public Sender {
 public:
  IdempotentProducer(World& world, std::uint32_t host_number, std::string name, Prng prng,
                     std::uint64_t first_number);
  [[nodiscard]] bool quiet() const override { return unresolved_ == 0; }

 private:
  struct Pending {
    Batch batch;
    bool in_flight = false;
    bool was_sent = false;
    bool sent_as_oldest = false;
  };
  struct PartitionState {  // of one partition
    std::int32_t next_sequence = 0;
    std::deque<Pending> pending;  // by sequence
    std::uint64_t first = 0;      // number of pending.front() since the start
    Nanos not_before = 0;
  };
  Nanos work(Nanos now) override;
  void ask_id();
  void begin_batch(std::int32_t partition);
  void send_partition(std::int32_t partition);
  void on_response(std::int32_t partition, std::uint64_t ticket, const ByteView* body);

  std::uint64_t next_number_;
  std::int64_t id_ = -1;
  bool asking_id_ = false;
  Nanos ask_id_at_ = 0;
  std::vector<PartitionState> partition_states_;
  std::uint64_t unresolved_ = 0;
  Nanos next_send_ = 0;
};

// What the producers of events have sent of late, by partition: any of them may send it again.
struct EventPool {
  std::vector<std::deque<std::uint64_t>> recent;
};

// Sends events, each with its number as event id, and sends those of late again, its own and others', whether
// they were acknowledged or not. Each may stand once, and what was acknowledged must stand.
class EventProducer final : public Sender {
 public:
  EventProducer(World& world, std::uint32_t host_number, std::string name, Prng prng,
                std::uint64_t first_number, std::shared_ptr<EventPool> pool);
  [[nodiscard]] bool quiet() const override { return in_flight_ == 0; }

 private:
  Nanos work(Nanos now) override;
  [[nodiscard]] Batch make_events(std::int32_t partition);
  void send_batch(std::int32_t partition);
  void on_response(std::int32_t partition, const std::vector<std::uint64_t>& numbers, const ByteView* body);

  std::uint64_t next_number_;
  std::shared_ptr<EventPool> pool_;
  std::uint32_t in_flight_ = 0;
  Nanos next_send_ = 0;
};

// Reads every partition from the start, for ever, as clients do: all that a leader has in one request, within
// limits of all sizes; now and then from somewhere else, for a while.
class Consumer final : public Client {
 public:
  Consumer(World& world, std::uint32_t host_number, std::string name, Prng prng);
  [[nodiscard]] bool quiet() const override { return !asking_; }
  // Starts again from offset 0.
  void rewind();
  // All partitions were read up to the high watermark the leader told.
  [[nodiscard]] bool at_end() const;
  [[nodiscard]] const std::vector<std::int64_t>& positions() const { return positions_; }

 private:
  // One Fetch.
  struct Wanted {
    std::int32_t partition = 0;
    std::int64_t offset = 0;
    std::int32_t epoch = -1;
    std::int64_t high_watermark = 0;  // the node's value when the request was sent
  };
  struct PendingRequest {
    Source source;
    std::vector<Wanted> wanted;
    std::vector<Wanted> recreated;  // the partitions of kRecreatedTopic
    bool recreated_first = false;
    bool elsewhere = false;
    std::uint64_t round = 0;
  };
  Nanos work(Nanos now) override;
  [[nodiscard]] PendingRequest choose(std::int32_t first);
  void wander();
  void ask(PendingRequest question);
  void on_response(const PendingRequest& asked, const ByteView* body);
  void take_all(const PendingRequest& asked, wire::Array<wire::FetchResponse::Topic> responses);
  void take(const PendingRequest& asked, const Wanted& wanted, const wire::FetchResponse::Partition& result);
  void take_recreated(const Wanted& wanted, const wire::FetchResponse::Partition& result);
  void evaluate(const Source& source, const Wanted& wanted, const wire::FetchResponse::Partition& result);
  // Where the log begins, where it ends, or where a time is; `offset` is the time then.
  void ask_offsets(KafkaLink& link, std::int32_t first);
  void on_offsets(const std::vector<Wanted>& asked, const ByteView* body);
  void evaluate_offset(const Wanted& asked, const wire::ListOffsetsResponse::Partition& result);

  std::map<NodeId, ConsumerSession> sessions_;
  std::vector<std::int64_t> positions_;
  std::vector<std::int64_t> watermarks_;  // -1: not told yet
  std::vector<std::int64_t> reached_;     // the furthest of every round
  std::vector<std::int64_t> elsewhere_;
  std::int64_t wandering_ = 0;  // fetches from there
  std::uint64_t round_ = 0;     // answers to fetches before a rewind are ignored
  bool asking_ = false;
  std::int32_t next_partition_ = 0;
  Nanos next_ = 0;
};

}  // namespace esc::escsim
