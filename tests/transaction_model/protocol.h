// What coordinator, groups and clients do, and what can happen to them.
#pragma once

#include <functional>
#include <string_view>

#include "state.h"

namespace esc::transaction_model {

// Each breaks one rule. protocol.cpp shows which.
enum class Mistake : u8 {
  none,
  join_not_awaited,
  batch_ahead_of_marker,
  batch_ahead_of_end,
  answered_before_commit,
  refused_before_commit,
  ends_not_resent,
  old_epoch_accepted,
  open_not_in_checkpoint,
  stable_is_watermark,
  over_instead_of_end,
  confirmed_from_memory,
  over_from_old_leader,
  old_owner_may_repeat,
  init_before_done,
  aborted_in_one_group,
  // Only where the epoch stays.
  add_before_done,
  end_without_number,
  over_for_any_share,
  over_of_other_term,
  over_after_joined,
  late_end_taken,
  connections_forgotten,
  epoch_kept_after_lost_batch,
};

enum class Generation : u8 { tv1, tv2 /* the epoch rises with each EndTxn */ };
enum class Placement : u8 { with_coordinator, elsewhere, changing };  // of a transaction's two partitions

struct Bounds {
  u8 transactions = 1;  // of producer 0
  u8 faults = 0;        // a deposed leader takes a batch, or answers from an old state
  u8 timeouts = 0;
  u8 repeats = 0;            // of an EndTxn, on a new connection
  bool keeps_epoch = false;  // after a batch that was not answered
};

class Protocol {
 public:
  // The next state, what has happened, and to which message.
  using Visit = std::function<void(const State&, std::string_view, Message)>;

  Protocol(Generation generation, Placement placement, Bounds bounds, Mistake mistake = Mistake::none)
      : tv2_(generation == Generation::tv2), placement_(placement), bounds_(bounds), mistake_(mistake) {}

  [[nodiscard]] State first_state() const;
  void successors(const State& s, const Visit& visit) const;

  // The groups that the transaction writes to, as bits.
  [[nodiscard]] u8 written(u8 transaction) const;
  [[nodiscard]] bool keeps_epoch() const { return bounds_.keeps_epoch; }
  // The last stable offset.
  [[nodiscard]] u8 stable(const Partition& p) const;
  void deliver(State& s, Message m) const;
  // Aborts what is open.
  void raise_epoch(State& s) const;
  static void write_marker(Partition& p);

 private:
  [[nodiscard]] bool is(Mistake mistake) const { return mistake_ == mistake; }

  void apply_end(Partition& p, const End& end) const;
  void decide(State& s, u8 verdict, u8 next_epoch) const;
  void on_init(State& s, Message m) const;
  void on_renew(State& s, Message m) const;
  void on_add(State& s, Message m) const;
  void on_end_txn(State& s, Message m) const;
  void on_join(State& s, Message m) const;
  static void on_confirm(State& s, Message m);
  void on_produce(State& s, Message m) const;
  void on_joined(State& s, Message m) const;
  void on_over(State& s, Message m) const;

  [[nodiscard]] bool answered(const State& s, const Producer& producer, u8 group) const;
  void hear(State& s, u8 who, Message m) const;
  void begin_transaction(State& s, u8 who) const;
  [[nodiscard]] bool spent(const State& s, Message m) const;

  // Visits the state after the change, when clients have done what follows from it.
  void step(const State& s, const Visit& visit, std::string_view what, Message m, const auto& change) const;
  void client_steps(const State& s, const Visit& visit, u8 who) const;
  void fault_steps(const State& s, const Visit& visit) const;

  bool tv2_;
  Placement placement_;
  Bounds bounds_;
  Mistake mistake_;
};

// The least of harms: nothing is lost, but a producer is refused that has done nothing wrong.
inline constexpr std::string_view kNeedlessAbort = "a group aborts a transaction that goes on";

// What is wrong with the step, with the state after it, or with where that state leads when clients fall
// silent. Empty: nothing.
[[nodiscard]] std::string_view wrong(const Protocol& protocol, const State& before, const State& after);

}  // namespace esc::transaction_model
