// A simulated consume-transform-produce client. Each transaction also commits the input offset:
//
//   init -> locate -> read -> add partitions -> produce -> add offsets -> commit offset -> end -> read ...
//
// The client aborts some transactions and stalls in others. When fenced, it restarts as a new process,
// possibly with other protocol versions. A rival client with the same transactional id does the same. Some
// requests arrive long after the client has abandoned them, and some responses are lost.
#pragma once

#include <map>
#include <optional>
#include <set>

#include "checks/ledger.h"
#include "transactional_calls.h"

namespace esc::escsim {

class Mover final : public Client {
 public:
  Mover(World& world, std::uint32_t host_number, std::string name, Prng prng, Ledger& ledger,
        std::uint32_t job);
  [[nodiscard]] bool quiet() const override { return asking_ == 0 && resting() && !has_late_calls(); }
  // The faults are over, its own too.
  void heal() { troubled_ = false; }
  void begin_audit() { step_ = Step::audit; }
  // The job's offset, once it is read after begin_audit().
  [[nodiscard]] std::optional<std::int64_t> audited() const { return audited_; }
  [[nodiscard]] std::uint64_t commits() const { return commits_; }
  [[nodiscard]] std::uint32_t job() const { return job_; }

 private:
  enum class Step : std::uint8_t {
    init,
    locate,
    read,
    add_partitions,
    produce,
    add_offsets,
    commit_offset,
    peek,  // at the offset, while its own is pending
    end,
    renew,  // the epoch
    audit,
  };
  struct Open {
    std::uint64_t number = 0;
    std::int64_t to = 0;  // of the input
    bool commits = true;
    bool repeated = false;                                     // its EndTxn may have arrived before
    std::map<std::int32_t, std::vector<std::byte>> batches{};  // not acknowledged yet, by partition
  };
  using Records = std::vector<std::pair<std::int64_t, ByteView>>;  // input offsets and values

  Nanos work(Nanos now) override;
  [[nodiscard]] bool resting() const;
  void restart();
  void pause(Nanos low, Nanos high) { next_ = loop_->now() + prng_.between(low, high); }

  // `may_be_late`: the request may be held up, or its answer lost.
  void send(std::int32_t node, const Call& call, bool may_be_late, Hear hear);
  // `hear` gets no answer that only says to ask again.
  void ask_coordinator(bool of_group, const Call& call, Hear hear);
  // Goes on with `next`, or gives up what the answer tells it to.
  void proceed(const CallResult& told, Step next);
  void rejected(wire::ErrorCode code);

  void init();
  void locate();
  void read();
  void on_input(const ByteView* body);
  void transform(Records records);
  void add_partitions();
  void produce();
  void on_produced(std::int32_t partition, const CallResult& told);
  void after_produce();
  void commit_offset();
  void before_end();
  void end();
  void on_ended(const CallResult& told);
  void take_epoch(const CallResult& told);

  Ledger& ledger_;
  const std::uint32_t job_;
  const std::int32_t input_;  // the partition
  const bool leaves_open_;    // in the end, so that only its timeout ends the last transaction
  bool troubled_ = true;
  Step step_ = Step::init;
  std::uint32_t asking_ = 0;
  Nanos next_ = 0;
  std::uint64_t commits_ = 0;
  std::optional<std::int64_t> audited_;
  std::int32_t input_node_ = 0;  // a guess
  std::int32_t coordinator_ = 0;
  std::int32_t group_coordinator_ = 0;

  // The state of the simulated process.
  std::uint32_t life_ = 0;
  Signature who_;
  std::int32_t timeout_ms_ = 0;
  std::map<std::int32_t, std::int32_t> sequences_;  // by partition
  std::int64_t position_ = 0;                       // in the input, without what is open
  std::optional<std::int64_t> floor_at_init_;       // until the offset is read
  bool spoilt_ = false;                             // the epoch: a request of it may still arrive
  std::optional<Open> open_;
};

}  // namespace esc::escsim
