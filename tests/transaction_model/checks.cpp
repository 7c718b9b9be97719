// What must hold: in every state, of every step, and in the end of every state.
#include <utility>

#include "protocol.h"

namespace esc::transaction_model {
namespace {

constexpr int kRoundsMax = 60;

// Whether Java's filter, on a fetch from `from`, passes the committed records and no others.
bool reads_committed(const Partition& p, u8 from, u8 stable) {
  unsigned starts = 0;  // of aborted transactions that touch the range
  for (u8 i = from; i < p.log.size; ++i) {
    const Record& r = p.log.items[i];
    if (r.fate == Fate::marker && r.transaction < stable) starts |= 1u << std::max(r.transaction, from);
  }
  bool dropping = false;
  for (u8 i = from; i < stable; ++i) {
    const Fate fate = p.log.items[i].fate;
    dropping = fate != Fate::marker && (dropping || (starts >> i & 1) != 0);
    if (fate != Fate::marker && dropping == (fate == Fate::committed)) return false;
  }
  return true;
}

bool was_told(const State& s, u8 transaction, u8 verdict) {
  return std::ranges::any_of(
      s.net, [&](Message m) { return m.a == transaction && m.kind == Kind::end_ok && m.b == verdict; });
}

bool owns_epoch(const Producer& producer) {
  return producer.phase != Phase::initialising && producer.phase != Phase::gone;
}

std::string_view wrong_step(const Protocol& protocol, const Partition& before, const Partition& after) {
  if (protocol.stable(after) < protocol.stable(before)) return "the last stable offset goes back";
  for (u8 i = 0; i < before.log.size; ++i) {
    const Fate fate = before.log.items[i].fate;
    if (fate >= Fate::aborted && after.log.items[i].fate != fate) return "a verdict changes";
  }
  return {};
}

std::string_view wrong_now(const Protocol& protocol, const State& s) {
  const auto& [first, second] = s.producers;
  if (owns_epoch(first) && owns_epoch(second) && first.epoch == second.epoch)
    return "two producers own one epoch";
  for (const Partition& p : s.partitions) {
    const u8 stable = protocol.stable(p);
    for (u8 from = 0; from < stable; ++from)
      if (!reads_committed(p, from, stable)) return "a reader gets other records than the committed ones";
    for (const Record& r : p.log) {
      const Producer& other = r.transaction == kOfSecond ? first : second;
      const bool followed = other.phase != Phase::initialising && other.epoch >= r.epoch;
      if (r.fate == Fate::open && followed && was_told(s, r.transaction, kCommit))
        return "the next owner cannot see what was committed before";
    }
  }
  std::array<const Message*, kOfSecond + 1> answers{};  // by transaction
  for (const Message& m : s.net) {
    if (m.kind != Kind::end_ok && m.kind != Kind::end_wrong) continue;
    const Message* const other = std::exchange(answers[m.a], &m);
    if (other != nullptr && (other->kind != m.kind || other->b != m.b || other->c != m.c))
      return "an EndTxn has two answers";
  }
  return {};
}

// Its producer has not ended it, and the coordinator has not taken its epoch.
bool aborts_needlessly(const State& s) {
  for (const Partition& p : s.partitions) {
    for (const Record& r : p.log) {
      if (r.fate != Fate::aborting || r.epoch != s.c.epoch) continue;
      const Producer& writer = s.producers[r.transaction == kOfSecond ? 1 : 0];
      if (writer.phase == Phase::working && writer.transaction == r.transaction % kOfSecond) return true;
    }
  }
  return false;
}

// The clients are silent, the groups talk, and time passes. False: for ever.
bool come_to_rest(const Protocol& protocol, State& s) {
  for (int round = 0; round < kRoundsMax; ++round) {
    const State before = s;
    for (Partition& p : s.partitions) Protocol::write_marker(p);
    for (const Message m : before.net)
      if (m.kind >= Kind::join) protocol.deliver(s, m);
    if (!same(before, s)) continue;
    if (!s.c.is_open) return true;
    protocol.raise_epoch(s);
  }
  return false;
}

std::string_view wrong_in_the_end(const Protocol& protocol, State s) {
  if (!come_to_rest(protocol, s)) return "the groups never come to rest";
  if (s.c.unconfirmed.size > 0) return "an end is never confirmed";
  std::array<u8, kOfSecond + 1> visible{};  // in which groups, by transaction
  for (u8 group = 0; group < kGroups; ++group) {
    const Partition& p = s.partitions[group];
    if (protocol.stable(p) != p.log.size) return "a transaction stays open";
    for (const Record& r : p.log) {
      if (r.fate != Fate::committed) continue;
      if (visible[r.transaction] & bit(group)) return "a record is there twice";
      visible[r.transaction] |= bit(group);
    }
  }
  for (u8 transaction = 0; transaction <= kOfSecond && !protocol.keeps_epoch(); ++transaction) {
    if (visible[transaction] != 0 && visible[transaction] != protocol.written(transaction))
      return "half of a transaction is visible";
  }
  for (const Message m : s.net) {
    if (m.kind != Kind::end_ok && m.kind != Kind::end_wrong) continue;
    const bool committed = m.kind == Kind::end_ok && m.b == kCommit;
    if (committed && visible[m.a] != protocol.written(m.a)) return "an acknowledged commit is not visible";
    if (!committed && visible[m.a] != 0 && !protocol.keeps_epoch())
      return "an aborted transaction is visible";
  }
  return {};
}

}  // namespace

std::string_view wrong(const Protocol& protocol, const State& before, const State& after) {
  for (u8 group = 0; group < kGroups; ++group) {
    const std::string_view what = wrong_step(protocol, before.partitions[group], after.partitions[group]);
    if (!what.empty()) return what;
  }
  std::string_view what = wrong_now(protocol, after);
  if (what.empty()) what = wrong_in_the_end(protocol, after);
  return what.empty() && !protocol.keeps_epoch() && aborts_needlessly(after) ? kNeedlessAbort : what;
}

}  // namespace esc::transaction_model
