// A ProduceRound is a set of batches that are processed together. It covers a whole Produce request, or part
// of a large one. The connection's core validates the batches, sends them to the cores of their Raft groups,
// and collects the results after the commit.
#pragma once

#include <span>
#include <string_view>

#include "esc/wire/api/produce.h"
#include "produce_queue.h"

namespace esc::broker {

class LeaderHints;
class Quotas;
class RecordReader;

// The components that process a Produce request on the connection's core.
struct ProducePath {
  CoreContext& context;
  RequestManager& request_manager;
  Quotas& quotas;
  RecordReader& record_reader;
  LeaderHints& leader_hints;
};

// The request parameters that apply to all batches.
struct ProduceTerms {
  std::int16_t version = 0;
  std::int16_t acks = 0;
  Nanos deadline = 0;
  wire::ErrorCode rejected = wire::ErrorCode::none;  // an error that rejects every batch
  std::optional<Index> authorization_known;          // see ProduceItem::authorization_known
  // The hash of the transactional id (txn::hash_of()). Its none() is true if the request has no transactional
  // id.
  dedup::Id transactional_id{};
};
[[nodiscard]] ProduceTerms make_terms(CoreContext& context, const Request& request, std::int16_t acks,
                                      std::int32_t timeout_ms, wire::NullableString transactional_id);

// Authorizes a write to one topic, and returns a copy of `terms` in which `rejected` is set if the write is
// denied. `name` is empty if the request refers to the topic by an unknown id.
[[nodiscard]] ProduceTerms terms_of_topic(CoreContext& context, const Request& request, ProduceTerms terms,
                                          const TopicView* view, std::string_view name);

// Counts the request for the topic's latency budget. `view` may be null.
inline void note_topic(Request& request, const TopicView* view) {
  if (view != nullptr) request.timeline.add_topic({view->hash, view->settings.latency_budget});
}

// Returns the topic's limits for validating a batch.
[[nodiscard]] wire::ProduceBatchLimits produce_limits(CoreContext& context, const TopicView& view);

// Looks up the batch's partition and Raft group. On failure, sets item.code and returns false.
[[nodiscard]] bool find_target(const ProduceTerms& terms, const TopicView* view, std::int32_t index,
                               ProduceItem& item);
// Calls find_target() and validates the batch. The result is in item.code.
void prepare_item(const ProducePath& path, RequestMemory& memory, const ProduceTerms& terms,
                  const TopicView* view, std::int32_t index, const wire::NullableBytes& records,
                  ProduceItem& item);

// The round has one item (ProduceItem) for each batch.
struct ProduceRound : Scatter<ProduceCall>, ListNode<ProduceRound>, SideCall {
  RequestMemory* memory = nullptr;
  Request* request = nullptr;
  // Identifies the client's connection, so that the rounds of one connection can be sent in arrival order.
  const Connection* connection = nullptr;
  std::string_view principal;  // as in ProduceCall
  bool has_groups = false;     // the client belongs to a user group
  Nanos deadline = 0;
  void* context = nullptr;
  Gather::Then then = nullptr;
  bool reading = false;  // the side thread is processing the records

  [[nodiscard]] bool prepare(const Router& router, RequestMemory& room, std::size_t count);
  // Finishes validating the prepared items and sends them to their Raft groups. `ended` runs on this core
  // when every item has a result.
  void send(const ProducePath& path, Request& of, const ProduceTerms& terms, void* its_context,
            Gather::Then ended);
  void go_on(CoreContext& core);  // called by RecordReader to send the validated items
  // Writes the results into the response. Returns true if any item failed.
  bool settle(const ProducePath& path);
};

void respond_to_produce(const ProducePath& path, Request& request, const ProduceTerms& terms,
                        std::span<const wire::ProduceResponse::Topic> topics, bool any_error);

}  // namespace esc::broker
