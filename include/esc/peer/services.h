// The kinds of service messages, which brokers exchange through Rpc, outside the Raft log. The values
// are part of the peer protocol (docs/formats/peer.md) and must not change. Kinds 64 and 69 must stay unused,
// because nodes of release 0.4.0 still handle them.
#pragma once

#include <cstdint>

namespace esc::peer {

inline constexpr std::uint16_t kServiceProducerIdRequest = 65;
inline constexpr std::uint16_t kServiceProducerId = 66;
inline constexpr std::uint16_t kServiceAdmin = 67;
inline constexpr std::uint16_t kServiceAdminDone = 68;
inline constexpr std::uint16_t kServiceLevels = 70;
inline constexpr std::uint16_t kServiceBalance = 71;
inline constexpr std::uint16_t kServiceQuorumRequest = 72;
inline constexpr std::uint16_t kServiceQuorum = 73;
inline constexpr std::uint16_t kServiceCatalogKnown = 74;
inline constexpr std::uint16_t kServiceHome = 75;
inline constexpr std::uint16_t kServiceForwardedRequest = 76;
inline constexpr std::uint16_t kServiceForwardedResponse = 77;
inline constexpr std::uint16_t kServiceLease = 78;
inline constexpr std::uint16_t kServiceLeaseGiven = 79;
inline constexpr std::uint16_t kServiceAudit = 80;
inline constexpr std::uint16_t kServiceAuditStored = 81;
inline constexpr std::uint16_t kServiceTransactions = 82;
// These two messages let a node serve OffsetFetch although it is not the group coordinator. The node sends
// the first message to the coordinator, which returns a commit index in the second. The node must reach that
// index before it responds to the client.
inline constexpr std::uint16_t kServiceOffsetRead = 83;
inline constexpr std::uint16_t kServiceOffsetReadIndex = 84;
inline constexpr std::uint16_t kServiceCoresRequest = 85;
inline constexpr std::uint16_t kServiceCores = 86;
inline constexpr std::uint16_t kServiceNodeReport = 87;
inline constexpr std::uint16_t kServiceCatalogIndexRequest = 88;
inline constexpr std::uint16_t kServiceCatalogIndex = 89;
inline constexpr std::uint16_t kServiceLagRequest = 90;
inline constexpr std::uint16_t kServiceLag = 91;
inline constexpr std::uint16_t kServiceAbortRequest = 92;
inline constexpr std::uint16_t kServiceAbort = 93;
inline constexpr std::uint16_t kServiceCatalogRequest = 94;
inline constexpr std::uint16_t kServiceCatalog = 95;

// Returns true if the message belongs to a pending call of Rpc, and false if it needs a handler.
[[nodiscard]] constexpr bool is_response(std::uint16_t kind) {
  switch (kind) {
    case kServiceProducerId:
    case kServiceAdminDone:
    case kServiceQuorum:
    case kServiceForwardedResponse:
    case kServiceLeaseGiven:
    case kServiceAuditStored:
    case kServiceOffsetReadIndex:
    case kServiceCatalogIndex:
    case kServiceLag:
    case kServiceAbort:
    case kServiceCatalog:
    case kServiceCores: return true;
    default: return false;
  }
}

}  // namespace esc::peer
