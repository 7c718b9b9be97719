#include "esc/client/remedy.h"

namespace esc::client {

// Follows the "retriable" column of Kafka's protocol guide, except where the same request would fail again:
// - An unknown topic does not exist, because a node with stale metadata does not respond. A caller that
//   knows that the topic exists may still retry.
// - A corrupt batch was already corrupt when it was sent, because TCP has its own checksum.
// - A fetch session error requires a new session, and therefore a different request.
// - An unnecessary election stays unnecessary.
//
// Remedy::another_node covers the errors after which Kafka's clients refresh their metadata, or look up the
// controller or coordinator again.
Remedy remedy_for(wire::ErrorCode code) {
  using wire::ErrorCode;
  switch (code) {
    case ErrorCode::request_timed_out:
    case ErrorCode::coordinator_load_in_progress:
    case ErrorCode::not_enough_replicas:
    case ErrorCode::not_enough_replicas_after_append:
    case ErrorCode::concurrent_transactions:
    case ErrorCode::offset_not_available:
    case ErrorCode::unstable_offset_commit:
    case ErrorCode::throttling_quota_exceeded: return Remedy::time;
    case ErrorCode::leader_not_available:
    case ErrorCode::not_leader_or_follower:
    case ErrorCode::replica_not_available:
    case ErrorCode::network_exception:
    case ErrorCode::coordinator_not_available:
    case ErrorCode::not_coordinator:
    case ErrorCode::not_controller:
    case ErrorCode::kafka_storage_error:
    case ErrorCode::listener_not_found:
    case ErrorCode::fenced_leader_epoch:
    case ErrorCode::unknown_leader_epoch:
    case ErrorCode::preferred_leader_not_available:
    case ErrorCode::eligible_leaders_not_available: return Remedy::another_node;
    default: return Remedy::none;
  }
}

}  // namespace esc::client
