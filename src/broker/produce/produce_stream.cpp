#include "produce_stream.h"

#include <algorithm>
#include <cstring>

#include "../requests/connection.h"

namespace esc::broker {
namespace {

// A round is sent at this size, which allows large writes and leaves memory for other clients.
constexpr std::size_t kRoundBytes = kMiB;
constexpr std::size_t kRoundItems = 256;

}  // namespace

ProduceStream::Taken ProduceStream::take(ByteView& bytes) {
  ByteView mine = bytes.first(std::min<std::size_t>(bytes.size(), frame_left_));
  bytes = bytes.subspan(mine.size());
  frame_left_ -= static_cast<std::uint32_t>(mine.size());
  for (bool goes_on = true; goes_on;) {
    switch (phase_) {
      case Phase::fields:
        // Also run without input at the end, because the last fields may take no bytes.
        goes_on = !mine.empty() || frame_left_ == 0;
        if (goes_on) read_fields(mine);
        break;
      case Phase::room: goes_on = find_room(); break;
      case Phase::batch:
        goes_on = !mine.empty() || batch_read_ == batch_bytes_;
        if (goes_on) read_batch(mine);
        break;
      case Phase::over:
        mine = {};
        goes_on = false;
        break;
    }
    if (frame_left_ == 0 && mine.empty() && phase_ == Phase::batch && batch_read_ < batch_bytes_)
      fail("a record batch is longer than the request");
  }
  if (!failure_.empty()) {
    frame_left_ = 0;
    end();
    return Taken::broken;
  }
  // Return the unconsumed bytes to the connection.
  bytes = {bytes.data() - mine.size(), bytes.size() + mine.size()};
  frame_left_ += static_cast<std::uint32_t>(mine.size());
  if (frame_left_ > 0 || phase_ != Phase::over) return Taken::part;
  end();
  return Taken::ended;
}

void ProduceStream::read_fields(ByteView& bytes) {
  const bool last = bytes.empty();
  const wire::IncrementalProduceParser::Step step = cutter_.next(bytes);
  const wire::ProduceFields& fields = cutter_.fields();
  switch (step) {
    case wire::IncrementalProduceParser::Step::more:
      if (last || frame_left_ == 0) fail("message ends inside a field");
      return;
    case wire::IncrementalProduceParser::Step::request:
      if (!begin_request(fields)) return fail("no memory for the topics of the request");
      if (!path_.quotas.admit_produce(request_.connection, frame_bytes_, fields.acks != 0))
        fail(Quotas::kProduceRejected);
      return;
    case wire::IncrementalProduceParser::Step::topic:
      if (!begin_topic(fields)) fail("no memory for the partitions of the request");
      return;
    case wire::IncrementalProduceParser::Step::partition:
      partitions_[partitions_begun_].index = fields.index;
      batch_bytes_ = fields.record_bytes;
      batch_read_ = 0;
      phase_ = Phase::room;
      return;
    case wire::IncrementalProduceParser::Step::end: phase_ = Phase::over; return;
    case wire::IncrementalProduceParser::Step::failed: fail(cutter_.error().reason); return;
  }
}

bool ProduceStream::begin_request(const wire::ProduceFields& fields) {
  request_.header = fields.header;
  request_.header.client_id = request_.memory.keep(fields.header.client_id.value_or(""));
  request_.connection->note_client_id(request_.header.client_id);
  if (path_.quotas.any())
    path_.quotas.recognize(*request_.connection, request_.header.client_id.value_or(""));
  terms_ = make_terms(path_.context, request_, fields.acks, fields.timeout_ms, fields.transactional_id);
  if (fields.topics > frame_left_ + kRoundBytes) return false;
  topics_ = request_.memory.allocate<wire::ProduceResponse::Topic>(fields.topics);
  return topics_.data() != nullptr;
}

bool ProduceStream::begin_topic(const wire::ProduceFields& fields) {
  partitions_ = request_.memory.allocate<wire::ProduceResponse::Partition>(fields.partitions);
  partitions_begun_ = 0;
  if (partitions_.data() == nullptr) return false;
  wire::ProduceResponse::Topic& topic = topics_[topics_begun_++];
  topic.name = request_.memory.keep(fields.topic);
  topic.topic_id = fields.topic_id;
  topic.partition_responses = partitions_;
  note_topic(request_, this->topic());
  return true;
}

// Looks up the topic for each batch, because it may be deleted while the request arrives.
const TopicView* ProduceStream::topic() const {
  const wire::ProduceResponse::Topic& topic = topics_[topics_begun_ - 1];
  return find_topic(path_.context.cluster(), terms_.version >= wire::kProduceTopicIdsSince, topic.topic_id,
                    topic.name);
}

// Authorizes each batch, because the client may lose write permission while the request arrives.
ProduceTerms ProduceStream::terms_now(const TopicView* view) const {
  return terms_of_topic(path_.context, request_, terms_, view, topics_[topics_begun_ - 1].name);
}

// Allocates a buffer for the current batch. Returns false if the connection must wait.
bool ProduceStream::find_room() {
  if (!find_round()) return false;
  ProduceItem& item = *std::construct_at(&filled_->work.items[filled_->items]);
  item.answer = &partitions_[partitions_begun_];
  const TopicView* const view = topic();
  const bool taken = find_target(terms_now(view), view, item.answer->index, item);
  if (taken && batch_bytes_ > produce_limits(path_.context, *view).batch_bytes_max)
    item.evaluate({wire::ErrorCode::message_too_large, "batch exceeds max.message.bytes"});
  if (item.code == wire::ErrorCode::none && batch_bytes_ > 0) {
    filling_ = path_.request_manager.request_memory_queue().allocate(request_.connection->memory_waiter(),
                                                                     batch_bytes_);
    if (filling_.empty()) {
      if (filled_->items > 0) send_round();
      path_.request_manager.wait_for_memory(request_.connection->memory_waiter());
      return false;
    }
  }
  ++partitions_begun_;
  phase_ = Phase::batch;
  return true;
}

// Returns false if both rounds are in flight or no memory is available.
bool ProduceStream::find_round() {
  if (filled_ != nullptr) return true;
  const auto idle = std::ranges::find(rounds_, false, &Round::out);
  if (idle == rounds_.end()) return false;
  idle->stream = this;
  idle->memory.open(path_.request_manager.request_pool());
  if (!idle->work.prepare(path_.context.router(), idle->memory, kRoundItems)) {
    drop_round(*idle);
    if (request_.connection != nullptr)
      path_.request_manager.wait_for_memory(request_.connection->memory_waiter());
    return false;
  }
  filled_ = &*idle;
  return true;
}

void ProduceStream::read_batch(ByteView& bytes) {
  const std::size_t step = std::min<std::size_t>(bytes.size(), batch_bytes_ - batch_read_);
  if (!filling_.empty() && step > 0) std::memcpy(filling_.data() + batch_read_, bytes.data(), step);
  batch_read_ += static_cast<std::uint32_t>(step);
  bytes = bytes.subspan(step);
  if (batch_read_ == batch_bytes_) end_batch();
}

void ProduceStream::end_batch() {
  ProduceItem& item = filled_->work.items[filled_->items++];
  item.held = std::exchange(filling_, {});
  if (request_.connection != nullptr)
    path_.request_manager.request_memory_queue().settle(request_.connection->memory_waiter());
  if (item.code == wire::ErrorCode::none) {
    const TopicView* const view = topic();
    prepare_item(path_, filled_->memory, terms_now(view), view, item.answer->index,
                 item.held.first(batch_bytes_), item);
  }
  filled_->bytes += item.held.size();
  phase_ = Phase::fields;
  if (filled_->bytes >= kRoundBytes || filled_->items == kRoundItems) send_round();
}

void ProduceStream::send_round() {
  Round& round = *std::exchange(filled_, nullptr);
  round.work.items = round.work.items.first(round.items);
  round.out = true;
  ++out_;
  // The latency counts from the last round, because the upload until then is the client's time.
  if (request_.connection != nullptr)
    request_.timeline.started = path_.context.env().clock.now() - request_.connection->take_frame_delay();
  round.work.send(path_, request_, terms_, &round, [](void* context) {
    auto& done = *static_cast<Round*>(context);
    done.stream->round_done(done);
  });
}

void ProduceStream::round_done(Round& round) {
  any_error_ = round.work.settle(path_) || any_error_;
  drop_round(round);
  --out_;
  if (frame_left_ == 0 && phase_ == Phase::over && filled_ == nullptr) {
    if (out_ == 0) finish();
  } else if (request_.connection != nullptr) {
    request_.connection->retry();
  }
}

void ProduceStream::drop_round(Round& round) {
  for (std::size_t i = 0; i < round.items; ++i) {
    const ByteSpan held = round.work.items[i].held;
    if (!held.empty()) path_.request_manager.request_pool().free(held);
  }
  std::construct_at(&round.work);
  round.memory.release();
  round.items = round.bytes = 0;
  round.out = false;
}

// Stops parsing. Rounds that have started still complete.
void ProduceStream::fail(std::string_view reason) {
  failure_ = reason;
  phase_ = Phase::over;
  if (!filling_.empty()) path_.request_manager.request_pool().free(std::exchange(filling_, {}));
}

void ProduceStream::abandon() {
  fail("the connection was closed");
  frame_left_ = 0;
  if (filled_ != nullptr) drop_round(*std::exchange(filled_, nullptr));
  end();
}

// Handles the end of the input.
void ProduceStream::end() {
  if (filled_ != nullptr && filled_->items > 0) return send_round();
  if (filled_ != nullptr) drop_round(*std::exchange(filled_, nullptr));
  if (out_ == 0) finish();
}

void ProduceStream::finish() {
  const std::unique_ptr<ProduceStream> self(this);
  if (request_.connection == nullptr) return path_.request_manager.complete(request_);
  if (!failure_.empty()) return path_.request_manager.protocol_error(request_, failure_);
  respond_to_produce(path_, request_, terms_, topics_, any_error_);
}

}  // namespace esc::broker
