// Batches that go on together, on the core of their connection: a whole produce request, or a piece of a long
// one. They are validated here, appended on the cores of their groups, and answered when they are committed.
#pragma once

#include <span>
#include <string_view>

#include "esc/wire/api/produce.h"
#include "produce_call.h"

namespace esc::broker {

// What the request says of all its batches.
struct ProduceTerms {
  std::int16_t version = 0;
  std::int16_t acks = 0;
  Nanos deadline = 0;
  wire::ErrorCode rejected = wire::ErrorCode::none;  // all of them
  std::optional<Index> authorization_known;          // by which `rejected` says whether the client may write
  dedup::Id transactional_id{};                      // txn::hash_of() it; none: the request has none
};
[[nodiscard]] ProduceTerms make_terms(CoreContext& context, const Request& request, std::int16_t acks,
                                      std::int32_t timeout_ms, wire::NullableString transactional_id);

// For the batches of one topic, to which the client may have no right. An id that is not known has no name.
[[nodiscard]] ProduceTerms terms_of_topic(CoreContext& context, const Request& request, ProduceTerms terms,
                                          const TopicView* view, std::string_view name);

// What this topic takes.
[[nodiscard]] wire::ProduceBatchLimits produce_limits(CoreContext& context, const TopicView& view);

// Finds out where the batch goes. False: nowhere, as item.code says.
[[nodiscard]] bool find_target(const ProduceTerms& terms, const TopicView* view, std::int32_t index,
                               ProduceItem& item);
// The same, and checks the batch; the result is in item.code.
void prepare_item(Broker& broker, RequestMemory& memory, const ProduceTerms& terms, const TopicView* view,
                  std::int32_t index, const wire::NullableBytes& records, ProduceItem& item);

struct ProduceRound : Scatter<ProduceCall>, ListNode<ProduceRound>, SideCall {
  RequestMemory* memory = nullptr;
  std::span<replica::CommitWaiter> waiters;  // by group
  Request* request = nullptr;
  const Connection* connection = nullptr;  // its rounds go on in the order in which they came
  std::string_view principal;              // as in ProduceCall
  bool has_groups = false;                 // that client is in a user group
  Nanos deadline = 0;
  void* context = nullptr;
  Gather::Then then = nullptr;
  bool reading = false;  // beside the core

  [[nodiscard]] bool prepare(const Broker& broker, RequestMemory& room, std::size_t count);
  // Every item has been prepared: their records are read where that is due, then they go to their groups.
  // `ended` runs here when all are settled.
  void send(Broker& broker, Request& of, const ProduceTerms& terms, void* its_context, Gather::Then ended);
  void go_on(Router& router);  // by the reader
  // Writes the outcomes into the items' answers. Returns whether there was an error.
  bool settle(Broker& broker);
};

void respond_to_produce(Broker& broker, Request& request, const ProduceTerms& terms,
                        std::span<const wire::ProduceResponse::Topic> topics, bool any_error);

}  // namespace esc::broker
