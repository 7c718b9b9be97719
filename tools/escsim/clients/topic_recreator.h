// A simulated client that creates a topic, produces and consumes, deletes the topic while batches are in
// flight, and recreates it under the same name. The model treats each instance as a separate topic, which
// must start at offset 0 and never contain records of an earlier instance.
#pragma once

#include "client.h"
#include "esc/wire/types.h"

namespace esc::escsim {

class TopicRecreator final : public Sender {
 public:
  TopicRecreator(World& world, std::uint32_t host_number, std::string name, Prng prng,
                 std::uint64_t first_number);
  // Stopped, and nothing that was asked for is still on its way.
  [[nodiscard]] bool quiet() const override;
  // Creations and deletions that were answered.
  [[nodiscard]] std::uint64_t changes() const { return changes_; }

  // Asks which topic there is now, and reads all of it. Only when all nodes have come to rest.
  void begin_audit();
  [[nodiscard]] bool audited() const;
  // Tells the model what was read.
  void report() const;

 private:
  enum class Step : std::uint8_t { create, use, remove, identify, audit };
  // A DeleteRecords request, with the generation that the topic had when it was sent.
  struct Trim {
    std::size_t generation = 0;
    std::int64_t offset = 0;
    auto operator<=>(const Trim&) const = default;
  };
  [[nodiscard]] bool is_only_generation(std::size_t generation) const;
  Nanos work(Nanos now) override;
  [[nodiscard]] Nanos use(Nanos now);
  void lose();
  void create();
  void remove();
  void identify();
  void changed(wire::ErrorCode code, wire::ErrorCode already, Step next);
  void produce(std::int32_t partition);
  void trim(std::int32_t partition);
  void on_trimmed(std::int32_t partition, Trim trim, const ByteView* body);
  [[nodiscard]] bool evaluate_start(std::int32_t partition, std::int64_t start, Trim floor);
  void fetch(std::int32_t partition);
  void on_fetched(std::int32_t partition, Trim floor, const ByteView* body);
  void take(std::int32_t partition, ByteView records);

  std::uint64_t next_number_;
  Step step_ = Step::create;
  bool asking_ = false;  // for a change of the topic, or which one it is
  bool fetching_ = false;
  std::size_t generation_ = 0;  // the newest one at the last acknowledged change
  Nanos next_ = 0;
  Nanos next_send_ = 0;
  Nanos lost_at_ = 0;      // the answer to a change: it may come true later
  bool in_doubt_ = false;  // whether the topic is there
  std::uint32_t in_flight_ = 0;
  std::uint64_t changes_ = 0;
  std::vector<std::int64_t> positions_;
  // Where the log may begin at most, and at least: what was asked to be deleted, and what was answered.
  std::vector<std::int64_t> trims_asked_;
  std::vector<Trim> trimmed_;
  // The state of the audit step.
  std::optional<wire::Uuid> id_;  // none: there is no topic
  bool identified_ = false;
  std::vector<std::int64_t> watermarks_;
};

}  // namespace esc::escsim
