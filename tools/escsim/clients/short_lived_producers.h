// A sequence of idempotent producers that each send a few batches to one partition, and later repeat an
// acknowledged one. They create their topic automatically, and in some seeds extend and delete it.
//
// A producer behaves like librdkafka. It pipelines up to five batches on one connection, and after an error
// it sends them all again. Its requests name the topic by id, so each response belongs to one instance of the
// topic.
#pragma once

#include <list>
#include <set>

#include "client.h"

namespace esc::escsim {

class ShortLivedProducers final : public Client {
 public:
  ShortLivedProducers(World& world, std::uint32_t host_number, std::string name, Prng prng);

  [[nodiscard]] bool quiet() const override { return calls_ == 0; }

 private:
  // Each batch has one record, so its position in `offsets` is its sequence.
  struct ShortLived {
    std::int64_t id = -1;
    std::int32_t partition = 0;
    Nanos ends_at = 0;
    std::vector<std::int64_t> offsets;  // in the current topic; -1 without an acknowledgment
    std::size_t oldest = 0;             // the first batch that needs an acknowledgment
    wire::Uuid topic{};
    std::set<std::array<std::byte, 16>> former_topics{};
    // The current attempt.
    std::int32_t node = 0;  // 0 between attempts
    std::size_t next = 0;
    std::uint32_t in_flight = 0;
    Nanos not_before = 0;
  };

  Nanos work(Nanos now) override;
  template <class Response>
  void ask(KafkaLink& link, const auto& request, std::int16_t version,
           std::function<void(const Response*)> done);
  void add_producer();
  void find_topic();
  void change_topic();
  [[nodiscard]] bool begin_attempt(ShortLived& producer);
  void send_next(ShortLived& producer);
  void evaluate(ShortLived& producer, std::size_t sequence, wire::ErrorCode code, std::int64_t offset);

  std::list<ShortLived> producers_;
  wire::Uuid topic_id_{};
  std::vector<std::int32_t> partition_leaders_;
  std::uint32_t calls_ = 0;
  bool asking_id_ = false;
  bool asking_topic_ = false;
  bool changing_ = false;
  Nanos next_producer_ = 0;
  Nanos next_change_ = 0;
};

}  // namespace esc::escsim
