#include "cluster_denials.h"

#include "../core/request_fields.h"
#include "../requests/respond.h"
#include "esc/wire/api/alter_partition_reassignments.h"
#include "esc/wire/api/describe_user_scram_credentials.h"
#include "esc/wire/api/elect_leaders.h"

namespace esc::broker {
namespace {

constexpr wire::ErrorCode kClusterDenied = wire::ErrorCode::cluster_authorization_failed;

template <class Response, class Topic>
void deny_each_partition(Broker& broker, Request& request, wire::Array<Topic> asked,
                         wire::Array<typename Response::Topic> Response::* results, auto partition_index) {
  const auto topics = request.memory.allocate<typename Response::Topic>(asked.size());
  const std::size_t count = count_partitions(asked);
  const auto partitions = request.memory.allocate<typename Response::Partition>(count);
  if (topics.size() != asked.size() || partitions.size() != count)
    return broker.request_manager().protocol_error(request, "no memory for the response");
  for (std::size_t t = 0, at = 0; t < asked.size(); ++t) {
    const auto& [name, named] = asked[t];
    topics[t] = {name, partitions.subspan(at, named.size())};
    for (const auto& partition : named) partitions[at++] = {partition_index(partition), kClusterDenied, {}};
  }
  Response response;
  response.error_code = kClusterDenied;
  response.*results = topics;
  broker.request_manager().respond(request, response);
}

}  // namespace

void deny_elect_leaders(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::ElectLeadersRequest>(request);
  if (asked == nullptr) return;
  deny_each_partition<wire::ElectLeadersResponse, wire::ElectLeadersRequest::Topic>(
      broker, request, asked->topic_partitions.value_or(wire::Array<wire::ElectLeadersRequest::Topic>()),
      &wire::ElectLeadersResponse::replica_election_results, [](std::int32_t index) { return index; });
}

void deny_alter_partition_reassignments(Broker& broker, Request& request) {
  using Asked = wire::AlterPartitionReassignmentsRequest;
  using Response = wire::AlterPartitionReassignmentsResponse;
  const auto* asked = broker.request_manager().decode<Asked>(request);
  if (asked == nullptr) return;
  deny_each_partition<Response, Asked::Topic>(
      broker, request, asked->topics, &Response::responses,
      [](const Asked::Partition& partition) { return partition.partition_index; });
}

void deny_describe_user_scram_credentials(Broker& broker, Request& request) {
  using Response = wire::DescribeUserScramCredentialsResponse;
  const auto* asked = broker.request_manager().decode<wire::DescribeUserScramCredentialsRequest>(request);
  if (asked == nullptr) return;
  const auto results = request.memory.allocate<Response::Result>(asked->users ? asked->users->size() : 0);
  for (Response::Result& result : results) result.error_code = kClusterDenied;
  broker.request_manager().respond(request, Response{.error_code = kClusterDenied, .results = results});
}

}  // namespace esc::broker
