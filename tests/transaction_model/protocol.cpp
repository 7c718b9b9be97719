#include "protocol.h"

namespace esc::transaction_model {
namespace {

using enum Mistake;

u8 transaction_of(const State& s, u8 who) {
  return who == 0 ? s.producers[0].transaction : kOfSecond;
}

void turn_open(Partition& p, Fate fate) {
  for (Record& r : p.log)
    if (r.fate == Fate::open) r.fate = fate;
}

// Answers that are not delivered: who waits for one looks into the network.
bool is_looked_for(Kind kind) {
  using enum Kind;
  return kind == init_ok || kind == renew_ok || kind == add_ok || kind == end_ok || kind == end_wrong ||
         kind == fenced || kind == joined;
}

bool is_open(const Partition& p, u8 epoch, u8 branch) {
  return std::ranges::any_of(
      p.log, [&](const Record& r) { return r.fate == Fate::open && r.epoch == epoch && r.branch == branch; });
}

}  // namespace

State Protocol::first_state() const {
  State s;
  s.faults = bounds_.faults;
  s.timeouts = bounds_.timeouts;
  s.net.send({Kind::init, 0});
  s.net.send({Kind::init, 1});
  return s;
}

u8 Protocol::written(u8 transaction) const {
  constexpr std::array<u8, 8> kChanging = {0b011, 0b110, 0b101, 0b110, 0, 0, 0, 0b101};
  if (placement_ == Placement::changing) return kChanging[transaction];
  return placement_ == Placement::with_coordinator ? 0b011 : 0b110;
}

// --- every group ---

u8 Protocol::stable(const Partition& p) const {
  if (is(stable_is_watermark)) return p.log.size;
  const auto undecided = [](const Record& r) { return r.fate <= Fate::aborting; };
  return static_cast<u8>(std::ranges::find_if(p.log, undecided) - p.log.begin());
}

void Protocol::write_marker(Partition& p) {
  u8 first = kNone;
  for (u8 i = 0; i < p.log.size; ++i) {
    if (p.log.items[i].fate != Fate::aborting) continue;
    first = std::min(first, i);
    p.log.items[i].fate = Fate::aborted;
  }
  if (first != kNone) p.log.add({.fate = Fate::marker, .transaction = first});
}

// Ends what was begun in its epoch before it: a late copy finds nothing.
void Protocol::apply_end(Partition& p, const End& end) const {
  for (Record& r : p.log) {
    if (r.fate == Fate::open && r.epoch == end.epoch && (r.after < end.number || is(end_without_number)))
      r.fate = end.verdict == kCommit ? Fate::committed : Fate::aborting;
  }
  if (end.next_epoch > p.epoch) {
    p.epoch = end.next_epoch;
    p.next_sequence = 0;
  }
  p.ended = std::max(p.ended, end.number);
}

// --- the coordinator ---

// One entry: the decision, and in C's own partition the end itself.
void Protocol::decide(State& s, u8 verdict, u8 next_epoch) const {
  Coordinator& c = s.c;
  const End end{++c.ends, c.epoch, next_epoch, verdict, small(c.groups & ~bit(0))};
  if (end.waiting != 0 && !(is(ends_not_resent) && s.faults > 0)) {
    c.unconfirmed.add(end);
    for (u8 group = 1; group < kGroups; ++group)
      if (end.waiting & bit(group))
        s.net.send({Kind::txn_end, group, end.epoch, next_epoch, verdict, end.number});
  }
  apply_end(s.partitions[0], end);
  c.epoch = next_epoch;
  c.is_open = false;
  c.groups = 0;
}

void Protocol::raise_epoch(State& s) const {
  if (s.c.is_open) return decide(s, kAbort, small(s.c.epoch + 1));
  ++s.c.epoch;
}

// Held until every transaction before is over in all groups: the caller reads its offsets next.
void Protocol::on_init(State& s, Message m) const {
  const u8 before = s.c.epoch;
  const bool waits = !is(init_before_done) && !is(old_owner_may_repeat);
  if (s.c.is_open && waits) {
    raise_epoch(s);
    s.c.again = kNone;
    return;
  }
  if (s.c.unconfirmed.size > 0 && waits) return;
  raise_epoch(s);
  s.c.again = is(old_owner_may_repeat) ? before : kNone;
  s.c.verdict = kAbort;
  s.net.send({Kind::init_ok, m.a, s.c.epoch});
  s.net.take(m);
}

void Protocol::on_renew(State& s, Message m) const {
  const u8 epoch = m.b;
  if (epoch == s.c.epoch) {
    raise_epoch(s);
    s.c.again = epoch;
    s.c.verdict = kAbort;
  } else if (epoch != s.c.again || epoch + 1 != s.c.epoch) {
    return;  // fenced
  }
  s.net.send({Kind::renew_ok, m.a, epoch, s.c.epoch});
}

void Protocol::on_add(State& s, Message m) const {
  const u8 epoch = m.b;
  if (epoch != s.c.epoch) return s.net.take(m);
  // Held: other groups cannot tell two transactions of one epoch apart.
  for (const End& end : s.c.unconfirmed)
    if (end.epoch == epoch && !is(add_before_done)) return;
  s.c.connection = std::max(s.c.connection, m.c);
  s.c.is_open = true;
  s.c.groups |= written(m.a);
  s.net.send({Kind::add_ok, m.a});
  s.net.take(m);
}

void Protocol::on_end_txn(State& s, Message m) const {
  Coordinator& c = s.c;
  const auto [kind, transaction, epoch, verdict, connection, unused] = m;
  const u8 next_epoch = small(epoch + (tv2_ ? 1 : 0));
  const Message ok{Kind::end_ok, transaction, verdict, next_epoch, connection};
  s.net.take(m);
  if (!tv2_ && connection < c.connection && !is(late_end_taken)) return;
  if (!tv2_) c.connection = std::max(c.connection, connection);
  if (epoch != c.epoch || !(tv2_ || c.is_open)) {
    if (epoch != c.again || next_epoch != c.epoch) return s.net.send({Kind::fenced, transaction});
    return s.net.send(verdict == c.verdict ? ok : Message{Kind::end_wrong, transaction});
  }
  // What the answer rests on was appended, and vanishes: a timeout, or the decision.
  if (s.faults > 0 && ((is(refused_before_commit) && verdict == kCommit) || is(answered_before_commit))) {
    --s.faults;
    return s.net.send(is(answered_before_commit) ? ok : Message{Kind::end_wrong, transaction});
  }
  decide(s, verdict, next_epoch);
  c.again = epoch;
  c.verdict = verdict;
  s.net.send(ok);
}

void Protocol::on_join(State& s, Message m) const {
  Coordinator& c = s.c;
  const u8 group = m.a;
  const u8 epoch = m.b;
  // Its end is on the way: that is the answer.
  for (const End& end : c.unconfirmed)
    if (end.epoch == epoch && (end.waiting & bit(group)) && !is(over_instead_of_end)) return;
  if (epoch > c.epoch) return;
  const bool added = tv2_ || (c.is_open && (c.groups & bit(group)));
  if ((epoch < c.epoch && !is(old_epoch_accepted)) || !added)
    return s.net.send({Kind::over, group, epoch, m.c, m.d});
  c.is_open = true;
  c.groups |= bit(group);
  const Message joined{Kind::joined, group, epoch, m.c};
  s.net.send(joined);
  on_joined(s, joined);
}

void Protocol::on_confirm(State& s, Message m) {
  End* const end = std::ranges::find(s.c.unconfirmed, m.b, &End::number);
  if (end == s.c.unconfirmed.end()) return;
  end->waiting = small(end->waiting & ~bit(m.a));
  if (end->waiting == 0) s.c.unconfirmed.erase(end);  // the entry `done`
}

// --- the groups of partitions ---

void Protocol::on_produce(State& s, Message m) const {
  const auto [kind, transaction, group, epoch, sequence, unused] = m;
  Partition& p = s.partitions[group];
  if (group == 0 && (epoch != s.c.epoch || (!tv2_ && !(s.c.is_open && (s.c.groups & bit(0)))))) return;
  if (epoch < p.epoch || sequence != (epoch == p.epoch ? p.next_sequence : 0)) return;
  for (const Record& r : p.log) {  // held
    if (r.fate == Fate::aborting && !is(batch_ahead_of_marker)) return;
    if (r.fate == Fate::open && r.epoch != epoch && !is(batch_ahead_of_end)) return;
  }
  const Record* const first =
      std::ranges::find_if(p.log, [&](const Record& r) { return r.fate == Fate::open && r.epoch == m.c; });
  const u8 branch = static_cast<u8>(first - p.log.begin());
  p.log.add({Fate::open, epoch, p.ended, transaction, branch});
  p.epoch = epoch;
  p.next_sequence = small(sequence + 1);
  if (group != 0) return s.net.send({Kind::join, group, epoch, branch, kThisTerm});
  s.c.is_open = true;
  s.c.groups |= bit(0);
}

// It is heard at once; a slow one is a late join. An `over` that was asked for before counts no more, which
// is as if it were lost: the join stays in the network as the next question.
void Protocol::on_joined(State& s, Message m) const {
  if (is(over_after_joined) || !is_open(s.partitions[m.a], m.b, m.c)) return;
  for (u8 i = s.net.size; i-- > 0;) {
    Message& other = s.net.items[i];
    if (other.kind < Kind::over) break;
    if (other.kind == Kind::over && other.a == m.a && other.b == m.b && other.d == kThisTerm)
      s.net.erase(&other);
  }
}

void Protocol::on_over(State& s, Message m) const {
  // The index of a share that has vanished may be that of another now.
  if (m.d != kThisTerm && !is(over_of_other_term)) return;
  for (Record& r : s.partitions[m.a].log) {
    if (r.fate == Fate::open && r.epoch == m.b && (r.branch == m.c || is(over_for_any_share)))
      r.fate = Fate::aborting;
  }
}

void Protocol::deliver(State& s, Message m) const {
  switch (m.kind) {
    case Kind::init: return on_init(s, m);
    case Kind::renew: return on_renew(s, m);
    case Kind::add: return on_add(s, m);
    case Kind::end_txn: return on_end_txn(s, m);
    case Kind::produce: return on_produce(s, m);
    case Kind::join: return on_join(s, m);
    case Kind::over: return on_over(s, m);
    case Kind::confirm: return on_confirm(s, m);
    case Kind::txn_end:
      apply_end(s.partitions[m.a], {.number = m.e, .epoch = m.b, .next_epoch = m.c, .verdict = m.d});
      return s.net.send({Kind::confirm, m.a, m.e});
    default: return;  // answers: the producers look for them
  }
}

// --- clients: they read and send at once. A slow one is a late message, a batch that is not sent is lost ---

// The batch, sent once or again, is committed, and so is its join.
bool Protocol::answered(const State& s, const Producer& producer, u8 group) const {
  const Partition& p = s.partitions[group];
  if (p.epoch != producer.epoch || p.next_sequence <= producer.sequence[group]) return false;
  if (group == 0 || is(join_not_awaited)) return true;
  return std::ranges::any_of(p.log, [&](const Record& r) {
    return r.fate == Fate::open && s.net.has({Kind::joined, group, producer.epoch, r.branch});
  });
}

void Protocol::hear(State& s, u8 who, Message m) const {
  Producer& k = s.producers[who];
  const bool first = k.phase == Phase::initialising && m.kind == Kind::init_ok;
  const bool renewed = k.phase == Phase::renewing && m.kind == Kind::renew_ok && m.b == k.epoch;
  if (m.a == who && (first || renewed)) {
    k.phase = Phase::working;
    k.epoch = first ? m.b : m.c;
  }
  const u8 transaction = transaction_of(s, who);
  if (k.phase != Phase::ending || m.a != transaction) return;
  if (m.kind == Kind::end_wrong || m.kind == Kind::fenced) k.phase = Phase::gone;
  if (m.kind != Kind::end_ok || m.d != k.connection) return;
  const bool last = who == 1 || k.transaction + 1 == bounds_.transactions;
  k.phase = last ? Phase::gone : k.batches == Batches::in_doubt ? Phase::renewing : Phase::working;
  if (k.phase == Phase::renewing) s.net.send({Kind::renew, who, k.epoch});
  for (u8 group = 0; group < kGroups; ++group) {
    if (written(transaction) & bit(group)) ++k.sequence[group];
    if (tv2_ || k.phase == Phase::renewing) k.sequence[group] = 0;
  }
  if (k.phase == Phase::working) k.epoch = m.c;
  ++k.transaction;
  k.batches = Batches::unsent;
}

void Protocol::begin_transaction(State& s, u8 who) const {
  Producer& k = s.producers[who];
  if (k.phase != Phase::working || k.batches != Batches::unsent) return;
  const u8 transaction = transaction_of(s, who);
  if (!tv2_ && !s.net.has({Kind::add_ok, transaction}))
    return s.net.send({Kind::add, transaction, k.epoch, k.connection});
  k.batches = Batches::sent;
  for (u8 group = 0; group < kGroups; ++group) {
    if (written(transaction) & bit(group))
      s.net.send({Kind::produce, transaction, group, k.epoch, k.sequence[group]});
  }
}

// --- what can happen ---

// Whether a message can never again change anything. Forgetting those makes many states one.
bool Protocol::spent(const State& s, Message m) const {
  if (is(end_without_number) || is(over_for_any_share)) return false;
  const auto awaited = [&](u8 number) {
    return std::ranges::any_of(
        s.c.unconfirmed, [&](const End& end) { return end.number == number && (end.waiting & bit(m.a)); });
  };
  // A transaction in the message's group: it is not open, and cannot begin any more.
  const auto past = [&](u8 epoch, u8 after) {
    const Partition& p = s.partitions[m.a];
    for (const Record& r : p.log)
      if (r.fate == Fate::open && r.epoch == epoch && r.after <= after) return false;
    return p.epoch > epoch || p.ended > after;
  };
  // The same of the share that the message names.
  const auto closed = [&] {
    const Partition& p = s.partitions[m.a];
    return !is_open(p, m.b, m.c) && (p.epoch > m.b || p.log.size > m.c);
  };
  switch (m.kind) {
    case Kind::confirm: return !awaited(m.b);
    case Kind::txn_end:
      return !awaited(m.e) && s.partitions[m.a].ended >= m.e && s.partitions[m.a].epoch >= m.c &&
             past(m.b, small(m.e - 1));
    case Kind::over: return closed() || (m.d != kThisTerm && !is(over_of_other_term));
    case Kind::joined: return closed();
    case Kind::join: return m.b < s.c.epoch && (closed() || (m.d != kThisTerm && !is(over_of_other_term)));
    case Kind::produce: return m.c < s.partitions[m.b].epoch && (s.faults == 0 || m.c < s.c.epoch);
    default: return false;
  }
}

void Protocol::step(const State& s, const Visit& visit, std::string_view what, Message m,
                    const auto& change) const {
  State next = s;
  change(next);
  if (same(next, s)) return;
  for (u8 who = 0; who < 2; ++who) {
    const Phase before = next.producers[who].phase;
    const bool waits = before != Phase::working && before != Phase::gone;
    for (u8 i = 0; waits && i < next.net.size && next.producers[who].phase == before; ++i)
      hear(next, who, next.net.items[i]);
    begin_transaction(next, who);
  }
  for (u8 i = next.net.size; i-- > 0;)
    if (spent(next, next.net.items[i])) next.net.erase(&next.net.items[i]);
  visit(next, what, m);
}

void Protocol::client_steps(const State& s, const Visit& visit, u8 who) const {
  const Producer& k = s.producers[who];
  if (k.phase != Phase::working || k.batches == Batches::unsent) return;
  const u8 transaction = transaction_of(s, who);
  bool known = true;
  for (u8 group = 0; group < kGroups; ++group)
    known = known && (!(written(transaction) & bit(group)) || answered(s, k, group));
  for (const u8 verdict : {kAbort, kCommit}) {
    for (const bool twice : {false, true}) {
      if ((verdict == kCommit && !known) || (twice && k.connection >= bounds_.repeats)) continue;
      const Message m{Kind::end_txn, transaction, k.epoch, verdict, k.connection};
      step(s, visit, twice ? "a client sends twice" : "a client sends", m, [&](State& next) {
        Producer& producer = next.producers[who];
        next.net.send(m);
        if (twice) next.net.send({Kind::end_txn, m.a, m.b, m.c, ++producer.connection});
        producer.phase = Phase::ending;
        // It asks for a new epoch when the fate of a batch was unknown (KIP-360).
        if (!tv2_ && !known && !keeps_epoch() && !is(epoch_kept_after_lost_batch))
          producer.batches = Batches::in_doubt;
      });
    }
  }
}

void Protocol::fault_steps(const State& s, const Visit& visit) const {
  const auto fault = [&](std::string_view what, Message m, const auto& change) {
    step(s, visit, what, m, [&](State& next) {
      --next.faults;
      change(next);
    });
  };
  for (const Message m : s.net) {
    const auto send = [&](std::string_view what, Message sent) {
      fault(what, m, [&](State& next) { next.net.send(sent); });
    };
    if (m.kind == Kind::produce && m.b != 0)
      send("a deposed leader takes it, and only its join remains",
           {Kind::join, m.b, m.c, s.partitions[m.b].log.size, kOtherTerm});
    if (m.kind == Kind::txn_end && is(confirmed_from_memory))
      send("a deposed leader knows no such transaction", {Kind::confirm, m.a, m.e});
    if (m.kind == Kind::join && is(over_from_old_leader))
      send("a deposed leader of C knows no such epoch", {Kind::over, m.a, m.b, m.c, m.d});
  }
  for (u8 group = 0; group < kGroups && is(open_not_in_checkpoint); ++group) {
    fault("a restart from a checkpoint", {Kind::none, group},
          [&](State& next) { turn_open(next.partitions[group], Fate::committed); });
  }
  if (is(aborted_in_one_group))
    fault("WriteTxnMarkers", {Kind::none, 1},
          [](State& next) { turn_open(next.partitions[1], Fate::aborting); });
  if (is(connections_forgotten) && s.c.connection > 0)
    fault("an election", {Kind::none, 0}, [](State& next) { next.c.connection = 0; });
}

void Protocol::successors(const State& s, const Visit& visit) const {
  client_steps(s, visit, 0);
  client_steps(s, visit, 1);
  for (const Message m : s.net)
    if (!is_looked_for(m.kind)) step(s, visit, "it arrives", m, [&](State& next) { deliver(next, m); });
  for (u8 group = 0; group < kGroups; ++group) {
    step(s, visit, "a marker is written", {Kind::none, group},
         [&](State& next) { write_marker(next.partitions[group]); });
  }
  if (s.faults > 0) fault_steps(s, visit);
  if (s.timeouts == 0 || !s.c.is_open) return;
  step(s, visit, "a timeout", {Kind::none, 0}, [&](State& next) {
    --next.timeouts;
    next.c.again = next.c.epoch;
    next.c.verdict = kAbort;
    raise_epoch(next);
  });
}

}  // namespace esc::transaction_model
