// What a node's brokers are told at their start, and what of it changes while they run (node_settings.h).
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
#include "esc/broker/topic_settings.h"
#include "esc/coord/coordinator.h"
#include "esc/obs/log.h"
#include "esc/replica/catalog_command.h"
#include "esc/replica/node_record.h"
#include "esc/txn/options.h"

namespace esc::obs {
class HttpUsage;
}

namespace esc::broker {

class TokenValidator;

// Bugs planted on purpose, so that the simulator can show that its checkers find them. Never set in service.
enum class InjectedBug : std::uint8_t {
  none,
  produce_without_commit,    // answers a producer when its records are appended
  groups_not_saved,          // leaves the consumer groups out of checkpoints
  nodes_changed_early,       // answers an operator when a change of the nodes is proposed
  deleted_partitions_stay,   // groups do not follow the deletion of a topic
  level_raised_early,        // raises the level without asking who can follow
  fetch_parts_overlap,       // one partition's records are read over the end of another's
  own_clock_decides,         // takes for the future what is ahead of this node's own clock
  last_change_forgotten,     // a controller that loses its office takes its last change for not made
  lease_from_response,       // a node goes by its rules for five seconds from the answer, not the question
  revoked_early,             // the change of a right is answered while others may go by the old one
  old_acls_stay,             // what rules have allowed somebody once outlives them
  parked_fetch_unchecked,    // a fetch that has waited is answered whatever has changed
  allow_before_deny,         // a rule that allows wins
  half_a_change,             // of several rules that are made at once some are lost
  nonce_by_suffix,           // a login may answer another challenge that ends like the one sent
  join_not_awaited,          // answers a transaction's batch before its coordinator knows of it
  stable_is_high_watermark,  // serves open transactions to those who read committed ones
  deposed_coordinator_responds,  // takes its successor's entries for its own until the next turn
  staged_offsets_stable          // tells a committed offset that an open transaction may still change
};

// A line of the node's configuration file, for those who ask what the node runs with.
struct FileSetting {
  std::string_view key;  // static text, like `meaning`
  std::string value;
  std::string unless_set;
  ConfigType type = ConfigType::string;
  bool secret = false;
  std::string_view meaning;
};

// Where clients come in beside the first listener, whose addresses the records of the nodes have.
struct MoreListener {
  struct Address {
    NodeId node;
    std::string host;
    std::uint16_t port = 0;
  };
  std::vector<Address> addresses;  // that its clients use, as far as they are known
};

// What holds for the clients of a listener.
struct ListenerRules {
  bool requires_authentication = false;  // until then nothing is answered but what logins need
  bool is_private = false;          // TLS or this machine only: passwords and tokens may pass as they are
  bool takes_certificates = false;  // who shows one has logged in
  bool of_administrators = false;   // whoever comes in may administer: the node's own socket
  bool accepts_plaintext_nodes = false;  // only kafka.listen without TLS: see auth::NodeExtensions
  auth::MechanismSet mechanisms{};       // that the configuration allows
};

// How a listener finds the user of a client certificate.
struct PrincipalMapping {
  auth::PrincipalSource source = auth::PrincipalSource::subject;
  std::string rules{};  // valid for auth::PrincipalRules::parse()
};

// Whether clients need rights: no; no, but the log says what they lack; yes.
enum class AuthorizationMode : std::uint8_t { off, observe, on };

struct BrokerOptions {
  NodeId node{1};
  std::vector<replica::NodeRecord> nodes;  // of the cluster, this one too; empty: a single node
  std::string cluster_id;                  // as clients see it
  std::string advertised_host;
  std::uint16_t advertised_port = 0;
  std::vector<MoreListener> more_listeners;          // by ListenerId, from 1 on
  std::vector<ListenerRules> listener_rules;         // by ListenerId; without: open to everybody
  std::uint32_t open_addresses = 0;                  // where clients of other machines need no login
  std::vector<PrincipalMapping> principal_mappings;  // by ListenerId; without: the whole subject
  // As whom the nodes' own HTTP services log in; see esc/auth/node_access.h. They are in no catalog.
  std::vector<replica::User> node_users;
  std::string nonce_entropy;                      // random bytes for SCRAM nonces; empty in the simulator
  TokenValidator* tokens = nullptr;               // null if the node has no token issuer
  std::vector<std::string> administrator_groups;  // names; their members are administrators
  AuthorizationMode authorization =
      AuthorizationMode::off;   // the stricter of the file's value and the cluster's
  bool serves_cut_off = false;  // uses users and ACLs even if they may be stale
  bool audit = false;           // see audit.h
  bool audit_topic = false;     // its lines go into a topic, too
  bool auto_create_topics = true;
  std::int32_t default_partitions = 1;
  TopicSettings topic_defaults;
  std::uint32_t groups = 1;        // that this node has opened
  std::uint32_t later_groups = 0;  // of these, come after the cluster's foundation: without consumer groups
  std::uint32_t request_bytes_max = 8 * 1024 * 1024;
  std::uint32_t connection_requests_max = 256;
  std::uint32_t connection_bytes_max = 8 * 1024 * 1024;
  Nanos connection_idle = 600 * kSecond;  // then a client that waits for nothing is closed; negative: never
  std::uint64_t fetch_session_bytes = 16 * kMiB;
  std::uint64_t connections_max = 0;     // of this core, which its event loop enforces; 0: unknown
  obs::HttpUsage* http_usage = nullptr;  // null: this core does not report the limits of HTTP
  std::uint32_t topics_max = 10'000;
  std::uint32_t partitions_max = 100'000;
  std::uint64_t request_pool_bytes = 16 * kMiB;
  std::uint64_t response_pool_bytes = 16 * kMiB;
  std::uint32_t receive_buffers = 64;
  Nanos stall_timeout = 2 * kSecond;  // without progress, while others wait for memory
  // While a group has no leader, clients that look for him wait this long. Longer than elections take.
  Nanos leader_timeout = 500 * kMillisecond;
  coord::Options groups_options;  // of consumer groups
  txn::Options transactions;
  obs::LogLevel log_level = obs::LogLevel::info;
  std::vector<FileSetting> file_settings;
  BugInjection<InjectedBug> injected_bug;

  // Consumer groups are in the first so many.
  [[nodiscard]] std::uint32_t first_groups() const { return groups - later_groups; }
  [[nodiscard]] bool token_may_administer() const {
    return tokens != nullptr && !administrator_groups.empty();
  }
  [[nodiscard]] ListenerRules rules_of(ListenerId listener) const {
    return listener.value() < listener_rules.size() ? listener_rules[listener.value()] : ListenerRules();
  }
  // As the configuration file has it; empty: there is no such key.
  [[nodiscard]] std::string_view of_file(std::string_view key) const {
    const auto found = std::ranges::find(file_settings, key, &FileSetting::key);
    return found == file_settings.end() ? std::string_view() : std::string_view(found->value);
  }
};

}  // namespace esc::broker
