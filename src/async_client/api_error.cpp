#include "esc/async_client/api_error.h"

#include <fmt/format.h>

#include <utility>

#include "esc/client/remedy.h"

namespace esc::async_client {

namespace {

using wire::ErrorCode;

struct Shape {
  unsigned status;
  int code;
};

// Uses the codes of Confluent's REST Proxy, because its clients expect them.
Shape shape_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::unknown_topic_or_partition:
    case ErrorCode::unknown_topic_id:
    case ErrorCode::group_id_not_found:
    case ErrorCode::transactional_id_not_found:
    case ErrorCode::resource_not_found: return {404, 40403};
    case ErrorCode::topic_authorization_failed:
    case ErrorCode::group_authorization_failed:
    case ErrorCode::cluster_authorization_failed:
    case ErrorCode::transactional_id_authorization_failed: return {403, 40301};
    case ErrorCode::sasl_authentication_failed: return {401, 40101};
    case ErrorCode::throttling_quota_exceeded: return {429, 42901};
    case ErrorCode::message_too_large:
    case ErrorCode::record_list_too_large: return {413, 413};
    case ErrorCode::broker_not_available: return {503, 50302};
    case ErrorCode::topic_already_exists:
    case ErrorCode::invalid_topic:
    case ErrorCode::invalid_partitions:
    case ErrorCode::invalid_replication_factor:
    case ErrorCode::invalid_replica_assignment:
    case ErrorCode::invalid_config:
    case ErrorCode::invalid_request:
    case ErrorCode::invalid_record:
    case ErrorCode::invalid_timestamp:
    case ErrorCode::invalid_group_id:
    case ErrorCode::invalid_regular_expression:
    case ErrorCode::non_empty_group:
    case ErrorCode::offset_out_of_range:
    case ErrorCode::policy_violation:
    case ErrorCode::group_subscribed_to_topic: return {400, 40002};
    case ErrorCode::kafka_storage_error: return {500, 50002};
    default: return {500, client::passes(code) ? kUnknownOutcome : 50002};
  }
}

}  // namespace

bool may_be_done(ErrorCode code) {
  return code == ErrorCode::not_leader_or_follower || code == ErrorCode::not_enough_replicas_after_append ||
         code == ErrorCode::not_controller || code == ErrorCode::request_timed_out;
}

std::unexpected<ApiError> reject(unsigned status, int code, std::string message) {
  return std::unexpected(ApiError{.status = status, .code = code, .message = std::move(message)});
}

std::unexpected<ApiError> reject(unsigned status, std::string message) {
  return reject(status, static_cast<int>(status), std::move(message));
}

ApiError unknown(const ApiError& why) {
  return {.status = 500,
          .code = kUnknownOutcome,
          .message = why.message + ". The request may or may not have been applied: check before you retry"};
}

ApiError rejected(ApiError failure) {
  if (failure.code == kUnknownOutcome) {
    failure.status = 503;
    failure.code = 50302;
  }
  return failure;
}

ApiError error_of(ErrorCode code, std::string_view what, std::string_view detail) {
  const Shape shape = shape_of(code);
  std::string message =
      shape.status == 404 && detail.empty()
          ? fmt::format("{} does not exist", what)
          : fmt::format("{}: {}{}{}", what, wire::to_string(code), detail.empty() ? "" : ": ", detail);
  return {.status = shape.status,
          .code = shape.code,
          .message = std::move(message),
          .passes = client::passes(code)};
}

}  // namespace esc::async_client
