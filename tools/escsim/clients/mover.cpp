#include "mover.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "esc/base/text.h"

namespace esc::escsim {
namespace {

using wire::ErrorCode;

constexpr std::int16_t kInputVersion = 11;
constexpr std::size_t kCopiedBytesMax = 900;  // of a value

// Nothing is said about the transaction: the same request is sent again, perhaps to another node.
bool says_again(ErrorCode code) {
  switch (code) {
    case ErrorCode::network_exception:
    case ErrorCode::request_timed_out:
    case ErrorCode::unknown_topic_or_partition:
    case ErrorCode::leader_not_available:
    case ErrorCode::not_leader_or_follower:
    case ErrorCode::not_enough_replicas:
    case ErrorCode::not_enough_replicas_after_append:
    case ErrorCode::kafka_storage_error:
    case ErrorCode::coordinator_load_in_progress:
    case ErrorCode::coordinator_not_available:
    case ErrorCode::not_coordinator:
    case ErrorCode::concurrent_transactions:
    case ErrorCode::unstable_offset_commit: return true;
    default: return false;
  }
}

bool says_fenced(ErrorCode code) {
  return code == ErrorCode::producer_fenced || code == ErrorCode::invalid_producer_epoch ||
         code == ErrorCode::invalid_producer_id_mapping;
}

bool says_abort(ErrorCode code) {
  return code == ErrorCode::transaction_abortable || code == ErrorCode::invalid_txn_state;
}

}  // namespace

Mover::Mover(World& world, std::uint32_t host_number, std::string name, Prng prng, Ledger& ledger,
             std::uint32_t job)
    : Client(world, host_number, std::move(name), prng),
      ledger_(ledger),
      job_(job),
      input_(static_cast<std::int32_t>(job) % world.scenario.partitions),
      leaves_open_(prng_.chance(1, 4)) {
  topic_ = kOutput;
  restart();
}

void Mover::restart() {
  ++life_;
  const std::uint64_t draw = prng_.below(6);
  who_ = {.name = fmt::format("job-{}", world_.scenario.job_names + job_),
          .group = fmt::format("place-{}", world_.scenario.job_names + job_),
          .dialect = draw == 0  ? Dialect::old
                     : draw < 3 ? Dialect::first
                                : Dialect::second};
  timeout_ms_ = static_cast<std::int32_t>(prng_.between(200, 1000));
  // Where everything takes long, so do transactions.
  if (!troubled_) timeout_ms_ *= 3;
  open_.reset();
  step_ = Step::init;
  pause(kErrorPause, 400 * kMillisecond);
}

bool Mover::resting() const {
  if (step_ == Step::audit) return audited_.has_value();
  return stopping() && (!open_ || leaves_open_);
}

Nanos Mover::work(Nanos now) {
  if (asking_ > 0 || resting()) return INT64_MAX;
  if (now < next_) return next_;
  switch (step_) {
    case Step::init:
    case Step::renew: init(); break;
    case Step::locate:
    case Step::peek:
    case Step::audit: locate(); break;
    case Step::read: read(); break;
    case Step::add_partitions: add_partitions(); break;
    case Step::produce: produce(); break;
    case Step::add_offsets:
      ask_coordinator(false, add_offsets_call(who_),
                      [this](const CallResult& told) { proceed(told, Step::commit_offset); });
      break;
    case Step::commit_offset: commit_offset(); break;
    case Step::end: end(); break;
  }
  return asking_ > 0 ? INT64_MAX : std::max(next_, now + kMillisecond);
}

// --- requests ---

void Mover::send(std::int32_t node, const Call& call, bool may_be_late, Hear hear) {
  const bool failure = may_be_late && troubled_;
  const auto late = [call](KafkaLink& link) { call(link, [](const CallResult&) {}); };
  if (failure && prng_.chance(1, 20) && call_late(node, prng_.between(1, 250) * kMillisecond, late)) {
    world_.trace.event(name_, "step {}: the request to node {} is delayed", static_cast<int>(step_), node);
    return hear({});
  }
  const bool lost = failure && prng_.chance(1, 30);
  ++asking_;
  call(*link_to(node), [this, node, lost, hear = std::move(hear)](const CallResult& told) {
    --asking_;
    world_.trace.fold(static_cast<std::uint64_t>(told.code), static_cast<std::uint64_t>(told.number));
    world_.trace.note(name_, "step {}, epoch {}: node {} returns {} {} {}{}", static_cast<int>(step_),
                      who_.epoch, node, wire::to_string(told.code), told.number, told.epoch,
                      lost ? ", which is lost" : "");
    hear(lost ? CallResult{} : told);
  });
}

void Mover::ask_coordinator(bool of_group, const Call& call, Hear hear) {
  std::int32_t& node = of_group ? group_coordinator_ : coordinator_;
  if (node == 0) {
    const auto any = static_cast<std::int32_t>(prng_.between(1, world_.scenario.nodes));
    return send(any, find_coordinator_call(who_, of_group), false, [this, &node](const CallResult& told) {
      if (told.code != ErrorCode::none) return pause(kErrorPause, 3 * kErrorPause);
      node = static_cast<std::int32_t>(told.number);
    });
  }
  send(node, call, step_ != Step::audit, [this, &node, hear = std::move(hear)](const CallResult& told) {
    if (!says_again(told.code)) return hear(told);
    if (step_ == Step::end) open_->repeated = true;
    // Offsets have no sequence: a late copy would replace those of the epoch's next transaction.
    if (step_ == Step::commit_offset) spoilt_ = true;
    if (told.code != ErrorCode::concurrent_transactions && told.code != ErrorCode::unstable_offset_commit)
      node = 0;
    pause(kMillisecond, kErrorPause);
  });
}

void Mover::proceed(const CallResult& told, Step next) {
  if (told.code != ErrorCode::none) return rejected(told.code);
  step_ = next;
}

void Mover::rejected(ErrorCode code) {
  if (!says_fenced(code) && !says_abort(code)) {
    return world_.model.fail(
        fmt::format("{}: step {} failed with {}", name_, static_cast<int>(step_), wire::to_string(code)));
  }
  // Other partitions may still answer. If it is fenced, the coordinator says so again.
  if (!open_) return restart();
  spoilt_ = true;
  open_->commits = false;
  step_ = Step::end;
}

// --- between transactions ---

void Mover::init() {
  if (step_ == Step::init) floor_at_init_ = ledger_.moved(job_);
  ask_coordinator(false, init_call(who_, timeout_ms_), [this](const CallResult& told) {
    const bool first = step_ == Step::init;
    if (told.code == ErrorCode::none) take_epoch(told);
    proceed(told, first ? Step::locate : Step::read);
  });
}

void Mover::take_epoch(const CallResult& told) {
  world_.trace.event(name_, "has epoch {} of producer {}, dialect {}", told.epoch, told.number,
                     static_cast<int>(who_.dialect));
  if (told.number < 0 || (told.number == who_.producer && told.epoch <= who_.epoch))
    return world_.model.fail(fmt::format("{}: epoch {} follows {}", name_, told.epoch, who_.epoch));
  who_.producer = told.number;
  who_.epoch = told.epoch;
  ledger_.owns(job_, who_.producer, who_.epoch, fmt::format("{} in life {}", name_, life_));
  sequences_.clear();
  spoilt_ = false;
}

// Even without require_stable, a client gets the offsets that were committed before its InitProducerId.
void Mover::locate() {
  const bool trusts =
      step_ == Step::locate && floor_at_init_ && (who_.dialect == Dialect::old || prng_.chance(2, 3));
  const bool stable = step_ != Step::peek && !trusts;
  const std::int64_t floor = stable ? ledger_.moved(job_) : trusts ? *floor_at_init_ : 0;
  ask_coordinator(true, fetch_offset_call(who_, input_, stable), [this, floor](const CallResult& told) {
    if (told.code != ErrorCode::none)
      return world_.model.fail(fmt::format("{}: OffsetFetch returned {}", name_, wire::to_string(told.code)));
    ledger_.offset_read(job_, told.number, told.transaction, floor);
    const std::int64_t offset = std::max<std::int64_t>(told.number, 0);
    if (step_ == Step::peek) return before_end();
    if (step_ == Step::audit) {
      audited_ = offset;
      return;
    }
    position_ = offset;
    floor_at_init_.reset();
    step_ = Step::read;
  });
}

// --- a transaction ---

void Mover::read() {
  if (open_ && stopping()) return after_produce();
  if (leader_of(0) == 0) return pause(kErrorPause, kErrorPause);  // the output may not be there yet
  if (input_node_ == 0) input_node_ = static_cast<std::int32_t>(prng_.between(1, world_.scenario.nodes));
  const wire::FetchRequest::Partition partitions[] = {
      {.partition = input_, .fetch_offset = open_ ? open_->to : position_, .partition_max_bytes = 4096}};
  const wire::FetchRequest::Topic topics[] = {{.topic = kTopic, .partitions = partitions}};
  wire::FetchRequest request;
  request.max_wait_ms = 100;
  request.min_bytes = 1;
  request.isolation_level = 1;
  request.topics = topics;
  ++asking_;
  link_to(input_node_)->call(request, kInputVersion, kCallTimeout, [this](const ByteView* body) {
    --asking_;
    on_input(body);
  });
}

void Mover::on_input(const ByteView* body) {
  Reply<wire::FetchResponse> answer;
  if (body != nullptr) answer = Reply<wire::FetchResponse>(*body, kInputVersion);
  if (answer->responses.size() != 1 || answer->responses[0].partitions.size() != 1 ||
      answer->responses[0].partitions[0].error_code != ErrorCode::none) {
    input_node_ = 0;
    return pause(kMillisecond, kErrorPause);
  }
  const std::int64_t from = open_ ? open_->to : position_;
  const auto count = static_cast<std::size_t>(prng_.between(1, 5));
  Records records;
  wire::BatchIterator batches(answer->responses[0].partitions[0].records.bytes);
  while (const auto batch = batches.next()) {
    world_.model.fetched(input_, *batch);
    wire::RecordIterator each(batch->payload(), batch->record_count());
    while (const auto record = each.next()) {
      const std::int64_t offset = batch->base_offset() + record->offset_delta;
      if (offset >= from && records.size() < count) records.emplace_back(offset, *record->value);
    }
  }
  if (!records.empty()) return transform(std::move(records));
  if (open_) after_produce();
}

void Mover::transform(Records records) {
  if (!open_) {
    open_ = Open{.number = ledger_.begin(job_, position_), .commits = !prng_.chance(1, 5)};
    world_.trace.event(name_, "transaction {} begins at input offset {}", open_->number, position_);
  }
  open_->to = records.back().first + 1;
  // What is moved already is written once more where that must come to nothing: as a duplicate, or aborted.
  if (position_ > 0 && (!open_->commits || (world_.scenario.output_ids && prng_.chance(1, 3))))
    records.emplace_back(prng_.between(std::max<std::int64_t>(0, position_ - 20), position_ - 1), ByteView());
  std::vector<std::byte> buffer(8 * kKiB);
  for (std::int32_t partition = 0; partition < world_.scenario.output_partitions; ++partition) {
    wire::BatchBuilder builder(buffer, {.producer_id = who_.producer,
                                        .producer_epoch = who_.epoch,
                                        .base_sequence = sequences_[partition],
                                        .transactional = true});
    for (const auto& [input, text] : records) {
      if ((key_of(input) / 2 + job_) % world_.scenario.output_partitions != partition) continue;
      const Posting posting{open_->number, input};
      std::vector<std::byte> value(sizeof posting);
      std::memcpy(value.data(), &posting, sizeof posting);
      const ByteView copied = text.first(std::min(text.size(), kCopiedBytesMax));
      value.insert(value.end(), copied.begin(), copied.end());
      const std::string key = fmt::format("{}:{}", job_, key_of(input));
      const std::string id = fmt::format("{}:{}", job_, input);
      const wire::Header headers[] = {{"event-id", wire::NullableBytes(as_bytes(id))}};
      ESC_ASSERT(
          builder.append(loop_->wall_ms(), wire::NullableBytes(as_bytes(key)), ByteView(value), headers));
    }
    sequences_[partition] += builder.record_count();
    const ByteView built = builder.finish();
    if (!built.empty()) open_->batches[partition].assign(built.begin(), built.end());
  }
  step_ = who_.dialect == Dialect::second ? Step::produce : Step::add_partitions;
}

void Mover::add_partitions() {
  std::vector<std::int32_t> partitions;
  for (const auto& entry : open_->batches) partitions.push_back(entry.first);
  ask_coordinator(false, add_partitions_call(who_, std::move(partitions)),
                  [this](const CallResult& told) { proceed(told, Step::produce); });
}

void Mover::produce() {
  if (open_->batches.empty()) {
    step_ = Step::read;
    if (!prng_.chance(1, 4)) after_produce();
    return;
  }
  for (const auto& entry : std::map(open_->batches)) {
    const std::int32_t partition = entry.first;
    const std::int32_t node = leader_of(partition);
    if (node == 0) return pause(kMillisecond, kErrorPause);
    send(node, produce_call(who_, partition, entry.second), true,
         [this, partition](const CallResult& told) { on_produced(partition, told); });
  }
}

void Mover::on_produced(std::int32_t partition, const CallResult& told) {
  if (told.code == ErrorCode::none) {
    open_->batches.erase(partition);
    return;
  }
  if (!says_again(told.code)) return rejected(told.code);
  // The client times out while the batch may still be in flight.
  if (troubled_ && prng_.chance(1, 5)) return rejected(ErrorCode::transaction_abortable);
  forget_leaders();
  pause(kMillisecond, kErrorPause);
}

void Mover::after_produce() {
  step_ = who_.dialect == Dialect::second ? Step::commit_offset : Step::add_offsets;
  if (!open_->commits && prng_.chance(1, 2)) before_end();
}

void Mover::commit_offset() {
  ask_coordinator(true, commit_offset_call(who_, input_, open_->to, open_->number),
                  [this](const CallResult& told) {
                    proceed(told, Step::peek);
                    if (step_ == Step::peek && !prng_.chance(1, 6)) before_end();
                  });
}

void Mover::before_end() {
  step_ = Step::end;
  const Nanos timeout = timeout_ms_ * kMillisecond;
  // Others are read past an open transaction, or its end meets its timeout, or its process dies.
  if (prng_.chance(1, 4)) pause(0, 40 * kMillisecond);
  if (troubled_ && prng_.chance(1, 30)) pause(timeout * 3 / 4, timeout * 5 / 4);
  if (troubled_ && prng_.chance(1, 40)) restart();
}

void Mover::end() {
  if (open_->commits) ledger_.commit_asked(open_->number, open_->to);
  ask_coordinator(false, end_call(who_, open_->commits), [this](const CallResult& told) { on_ended(told); });
}

void Mover::on_ended(const CallResult& told) {
  const bool commits = open_->commits;
  const bool second = who_.dialect == Dialect::second;
  world_.trace.event(name_, "transaction {}: {}: {}", open_->number, commits ? "commit" : "abort",
                     wire::to_string(told.code));
  if (told.code != ErrorCode::none) {
    if (told.code == ErrorCode::transaction_abortable)
      return world_.model.fail(name_ + ": EndTxn got TRANSACTION_ABORTABLE (120)");
    // A fenced producer cannot determine the outcome of an earlier attempt. Neither can one that keeps its
    // epoch, because a late AddPartitionsToTxn may have begun another transaction.
    const bool certain = !open_->repeated || (second && says_abort(told.code));
    if (commits && certain) ledger_.decide(open_->number, false, "its commit is rejected");
    if (!commits || !certain || says_fenced(told.code)) open_.reset();
    return rejected(told.code);
  }
  ledger_.decide(open_->number, commits,
                 commits ? "its commit is acknowledged" : "its abort is acknowledged");
  if (commits) position_ = open_->to;
  commits_ += commits ? 1 : 0;
  open_.reset();
  if (second) take_epoch(told);
  if (spoilt_ && who_.dialect == Dialect::old) return restart();
  step_ = spoilt_ ? Step::renew : prng_.chance(1, 5) ? Step::locate : Step::read;
  if (troubled_ && prng_.chance(1, 25)) {  // its successor is there at once
    restart();
    return pause(0, 0);
  }
  // The next one often follows before other groups have heard of this end.
  if (prng_.chance(1, 2)) pause(0, world_.scenario.transaction_pause_max);
}

}  // namespace esc::escsim
