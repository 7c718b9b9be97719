// The options that each core's Broker receives at startup. Dynamic settings override some of them at runtime
// (esc/settings/node_settings.h).
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

#include "esc/auth/certificate_user.h"
#include "esc/auth/mechanism.h"
#include "esc/base/bug_injection.h"
#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/catalog/command.h"
#include "esc/catalog/node_options.h"
#include "esc/catalog/raft_group_sizing.h"
#include "esc/catalog/transfer_limits.h"
#include "esc/controller/injected_bug.h"
#include "esc/coord/options.h"
#include "esc/obs/log.h"
#include "esc/txn/options.h"

namespace esc::flight {
class CoreRecorder;
}  // namespace esc::flight

namespace esc::obs {
class HttpUsage;
}

namespace esc::broker {

class MirrorHost;
class ProcessInspector;
class TokenValidator;

// Deliberate bugs that the simulator injects to verify that its checkers detect them. They are never enabled
// in production.
enum class InjectedBug : std::uint8_t {
  none,
  produce_without_commit,    // acknowledges records before they are committed
  added_group_uninformed,    // does not pass the catalog to a Raft group that opens at run time
  deleted_partitions_stay,   // keeps the partitions of a deleted topic
  fetch_parts_overlap,       // overlaps the records of two partitions in a Fetch buffer
  session_misses_change,     // does not notify a fetch session of changes to its first partition
  own_clock_decides,         // checks timestamps against the local clock alone
  lease_from_response,       // starts the catalog lease at the response, not at the request
  old_acls_stay,             // keeps using a principal's ACLs after they change
  parked_fetch_unchecked,    // does not authorize a Fetch again after it has waited
  allow_before_deny,         // gives ALLOW precedence over DENY
  nonce_by_suffix,           // accepts a SCRAM nonce if only its suffix matches
  join_not_awaited,          // acknowledges a transactional batch before the coordinator knows of it
  stable_is_high_watermark,  // serves open transactions to read_committed consumers
  any_report_names_leader,   // ignores the terms when two nodes report that they lead a Raft group
  catalog_unconfirmed,       // trusts its catalog without the controller's confirmation
  catalog_command_skipped,   // omits some commands when it sends its catalog to another node
  newer_catalog_ignored,     // keeps serving its catalog although other nodes report a newer one
  older_catalog_loaded,      // takes the catalog of a local replica that is still catching up
  lease_before_catalog,      // starts the catalog lease before it has the catalog that the lease names
  catalog_not_relayed,       // offers its catalog to other nodes only after a Raft group has moved
  first_batch_overtaken,     // lets an unknown producer begin at any sequence at once
  requests_overlap,          // starts a request although an earlier one of its connection is in progress
  // A coordinator that has just lost leadership mistakes the new leader's Raft entries for its own.
  deposed_coordinator_responds,
  staged_offsets_stable  // returns a committed offset that an open transaction may change
};

// An additional client listener. The addresses of the first listener are in NodeRecord.
struct AdditionalListener {
  struct Address {
    NodeId node;
    std::string host;
    std::uint16_t port = 0;
  };
  std::vector<Address> addresses;  // the advertised address of each node, if known
};

// The security policy of a listener.
struct ListenerRules {
  // True if the listener serves only handshake requests until the client has authenticated.
  bool requires_authentication = false;
  // True if the listener uses TLS or accepts only local connections. Clients can then safely send passwords
  // and tokens.
  bool is_private = false;
  bool takes_certificates = false;  // a client certificate authenticates the client (mTLS)
  bool of_administrators = false;   // all clients are administrators (the admin socket)
  // True if a node may authenticate here with a SCRAM message that is marked as sent without TLS (see
  // auth::NodeExtensions). This is set only for kafka.listen, and only if that listener has no TLS.
  bool accepts_plaintext_nodes = false;
  auth::MechanismSet mechanisms{};  // the enabled SASL mechanisms
};

// Defines how a listener derives the principal from a client certificate.
struct PrincipalMapping {
  auth::PrincipalSource source = auth::PrincipalSource::subject;
  std::string rules{};  // in the syntax of auth::PrincipalRules::parse()
};

// The minimum time and number of Produce and Fetch calls for which a core observes a connection before it
// moves the connection to another core. A duration of 0 disables moves.
struct MoveWindow {
  Nanos duration = kSecond;
  std::uint32_t calls = 64;
};

struct BrokerOptions : catalog::NodeOptions {
  std::string advertised_host;
  std::uint16_t advertised_port = 0;
  std::vector<AdditionalListener> more_listeners;  // indexed by ListenerId - 1
  // Indexed by ListenerId. A listener without an entry requires no authentication.
  std::vector<ListenerRules> listener_rules;
  // The number of listen addresses that accept unauthenticated remote clients.
  std::uint32_t open_addresses = 0;
  // Indexed by ListenerId. A listener without an entry uses the whole certificate subject.
  std::vector<PrincipalMapping> principal_mappings;
  // The internal users with which the nodes' HTTP services authenticate (esc/auth/node_access.h). They are
  // not part of the replicated metadata.
  std::vector<catalog::User> node_users;
  std::string nonce_entropy;  // random bytes for SCRAM nonces; empty in the simulator
  // True if ACLs were enforced at the last shutdown, and the node may start without a stored catalog. It then
  // enforces them until it has one.
  bool enforces_without_catalog = false;
  TokenValidator* tokens = nullptr;  // null if the node has no token issuer
  std::uint32_t request_bytes_max = 8 * 1024 * 1024;
  std::uint32_t connection_requests_max = 256;
  std::uint32_t connection_bytes_max = 8 * 1024 * 1024;
  // The number of producers per core that can wait to begin at a sequence other than 0 (ExpectedBatches).
  std::uint32_t expected_batches_max = 65'536;
  MoveWindow move_window{};
  std::uint64_t fetch_session_bytes = 36 * kMiB;
  // The maximum number of connections per core, or 0 if it is unknown. The event loop enforces this limit.
  std::uint64_t connections_max = 0;
  obs::HttpUsage* http_usage = nullptr;         // null if this core does not report the HTTP limits
  flight::CoreRecorder* recorder = nullptr;     // optional
  const ProcessInspector* inspector = nullptr;  // null in the simulator
  MirrorHost* mirrors = nullptr;                // optional
  std::uint64_t request_pool_bytes = 16 * kMiB;
  std::uint64_t response_pool_bytes = 16 * kMiB;
  std::uint32_t receive_buffers = 64;
  // While other clients wait for memory, a connection that holds memory is closed if it makes no progress for
  // this long.
  Nanos stall_timeout = 2 * kSecond;
  // How long a client request may wait for a Raft group to elect a leader. A normal election takes less time.
  Nanos leader_timeout = 500 * kMillisecond;
  catalog::TransferLimits catalog_transfer;
  std::uint32_t group_command_bytes_max = coord::Options().command_bytes_max;
  BugInjection<InjectedBug> injected_bug;
  BugInjection<controller::InjectedBug> controller_bug;
  BugInjection<coord::InjectedBug> coordinator_bug;
  BugInjection<txn::InjectedBug> transaction_bug;

  // Returns the size of a table that is indexed by Raft group id and includes those that may be added.
  [[nodiscard]] std::uint32_t groups_capacity() const { return std::max(groups, catalog::kRaftGroupsMax); }
  [[nodiscard]] bool token_may_administer() const {
    return tokens != nullptr && !administrator_groups.empty();
  }
  [[nodiscard]] ListenerRules rules_of(ListenerId listener) const {
    return listener.value() < listener_rules.size() ? listener_rules[listener.value()] : ListenerRules();
  }
};

}  // namespace esc::broker
