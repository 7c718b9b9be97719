// The commands of esctl. Each prints its result to standard output when it succeeds, and nothing otherwise.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "acl_words.h"
#include "client.h"
#include "esc/base/result.h"
#include "outcome.h"

namespace esc::esctl {

enum class Output { table, json };

// What every command shares.
struct Options {
  std::string bootstrap = "127.0.0.1:9092";  // one or more HOST:PORT, comma-separated
  bool names_bootstrap = false;              // somebody wrote it: it is not the default
  std::string socket{};                      // of a node, for administrators; empty: not given
  double timeout_s = 10;
  Output output = Output::table;

  [[nodiscard]] Deadline deadline() const {
    return std::chrono::steady_clock::now() +
           std::chrono::milliseconds(static_cast<std::int64_t>(timeout_s * 1000));
  }
  // Every address of `bootstrap`.
  [[nodiscard]] std::vector<std::string> addresses() const { return client::addresses_in(bootstrap); }
  // The timeout as requests carry it.
  [[nodiscard]] std::int32_t timeout_ms() const { return static_cast<std::int32_t>(timeout_s * 1000); }
};

struct TopicCreateOptions {
  std::string name;
  std::int32_t partitions = -1;          // -1: the server's default
  std::int16_t replication_factor = -1;  // likewise
  std::vector<std::string> configs;      // "key=value"
  std::string like;                      // a topic whose partitions and settings it gets; empty: none
  bool validate_only = false;
  bool if_not_exists = false;
};
struct TopicAlterOptions {
  std::string name;
  std::int32_t partitions = 0;       // so many from now on; 0: as it is
  std::vector<std::string> set;      // KEY=VALUE
  std::vector<std::string> removed;  // keys
  bool validate_only = false;
};

struct TopicDeleteOptions {
  std::vector<std::string> names;
  bool if_exists = false;
};
struct TopicEmptyOptions {
  std::string name;
  std::vector<std::int32_t> partitions;  // empty: all
  std::string before = "latest";         // an offset, or a time
  bool execute = false;                  // otherwise only say what would be done
};
struct TopicSendOptions {
  std::string name;
  std::optional<std::string> key;
  std::optional<std::string> value;       // nothing: standard input has it
  bool tombstone = false;                 // there is none
  std::vector<std::string> headers;       // NAME=VALUE, or a name alone: without a value
  std::optional<std::int32_t> partition;  // nothing: by the key
  bool base64 = false;                    // key, value and headers are written so
};
struct GroupResetOptions {
  std::string group;
  std::string topic;
  std::vector<std::int32_t> partitions;  // empty: all
  std::string to;                        // earliest, latest, an offset, or a time
  bool execute = false;                  // otherwise only say what would be done
  bool create = false;                   // a group that does not exist yet
};
struct TransactionListOptions {
  bool open = false;                 // only those
  std::int64_t longer_than_ms = -1;  // of these
  std::string topic;                 // of these, those that have written to it; empty: to any
};
struct TopicLeadOptions {
  std::string topic;
  std::int32_t node = 0;
  std::vector<std::int32_t> partitions;  // empty: all
};
struct NodeAddOptions {
  std::int32_t id = 0;
  std::string peer;   // HOST:PORT
  std::string kafka;  // HOST:PORT
  std::string rack;
  bool no_wait = false;
};
struct ConfigShowOptions {
  std::vector<std::string> names;  // empty: what was changed
  std::int32_t node = -1;          // -1: all
  bool all = false;
};
struct ConfigChangeOptions {
  std::vector<std::string> settings;  // KEY=VALUE, or keys
  std::int32_t node = -1;             // -1: all
};
struct UserPasswordOptions {
  std::string name;
  bool administrator = false;  // of a new user
  std::string password_file;   // empty: asked for
  bool generate = false;
  std::int64_t former_ms = 0;       // so long the password before counts as well
  std::vector<std::string> groups;  // of a new user
};
struct UserAlterOptions {
  std::string name;
  std::optional<bool> administrator;  // nothing: as it is
  std::optional<bool> locked;
  std::vector<std::string> groups_added;
  std::vector<std::string> groups_removed;
};
struct UserImportOptions {
  std::string bootstrap;       // of Kafka
  std::string command_config;  // how to get in there; empty: anybody may
  bool generate = false;       // passwords
  bool with_groups = false;    // copy the ACLs for Group: principals
};
struct QuotaOptions {
  // Whom it is for; empty: not named, "*": all that have none of their own.
  std::string user;
  std::string client_id;
  std::string ip;
  std::vector<std::string> quotas;  // KEY=NUMBER, or keys
};
// The paths that the command line gives for a company's CA. Each may be empty.
struct CompanyCa {
  std::vector<std::string> certificates{};
  std::string key{};
  std::string password_file{};
};
struct SecureOptions {
  std::string directory = "escd-secure";
  std::string user = "admin";  // the first administrator
  std::map<std::int32_t, std::string>
      addresses;  // HOST:PORT of nodes' new ports, where another one is wanted
  std::multimap<std::int32_t, std::string> names;  // more names for certificates; the node 0 means all nodes
  CompanyCa company;
  std::int64_t since_ms = std::int64_t{7} * 24 * 3600 * 1000;  // how long a disconnected client counts
  bool closes = false;                                         // the first ports, too
  bool forces = false;                                         // even if clients still use them
  bool finishes = false;                                       // all clients trust the next CA
  bool no_wait = false;
};
struct WalDumpOptions {
  std::string directory;
  std::optional<std::uint32_t> group;
  bool entries = false;
};

[[nodiscard]] Status topic_create(const Options& options, const TopicCreateOptions& topic);
// Names that begin with "__" only when asked for.
[[nodiscard]] Status topic_list(const Options& options, bool internal);
[[nodiscard]] Status topic_describe(const Options& options, const std::string& name);
[[nodiscard]] Status topic_alter(const Options& options, const TopicAlterOptions& topic);
// The node leads these partitions, and everything else in their groups.
[[nodiscard]] Status topic_lead(const Options& options, const TopicLeadOptions& lead);
// One event, from the command line.
[[nodiscard]] Status topic_send(const Options& options, const TopicSendOptions& event);
// Records before a place go.
[[nodiscard]] Status topic_empty(const Options& options, const TopicEmptyOptions& topic);
[[nodiscard]] Status topic_delete(const Options& options, const TopicDeleteOptions& topics);
[[nodiscard]] Status group_list(const Options& options);
// Errc::not_found: no such group.
[[nodiscard]] Status group_describe(const Options& options, const std::string& group);
[[nodiscard]] Status group_lag(const Options& options, const std::string& group);
[[nodiscard]] Status group_reset(const Options& options, const GroupResetOptions& reset);
[[nodiscard]] Status group_delete(const Options& options, const std::vector<std::string>& groups);
// Only their offsets of this topic.
[[nodiscard]] Status group_delete_offsets(const Options& options, const std::vector<std::string>& groups,
                                          const std::string& topic);
[[nodiscard]] Status transaction_list(const Options& options, const TransactionListOptions& wanted);
// Errc::not_found: no such transactional id.
[[nodiscard]] Status transaction_describe(const Options& options, const std::string& id);
// Fails when nothing is open, or it is committed.
[[nodiscard]] Status transaction_abort(const Options& options, const std::string& id);
// healthy, degraded or unhealthy.
[[nodiscard]] Result<ExitCode> cluster_status(const Options& options);
// Sizes of topics, and when disks are full.
[[nodiscard]] Status cluster_disk(const Options& options);
// What produce requests wait for.
[[nodiscard]] Status cluster_slow(const Options& options, double seconds);
// Each group goes to the node that shall lead it, now.
[[nodiscard]] Status cluster_balance(const Options& options);
// So many groups from now on; 0: only tells how many there are.
[[nodiscard]] Status cluster_groups(const Options& options, std::int32_t groups);
[[nodiscard]] Status cluster_upgrade(const Options& options, bool finalizes);
[[nodiscard]] Status node_list(const Options& options);
// Waits until every group counts the node. Errc::timeout: it goes on by itself.
[[nodiscard]] Status node_add(const Options& options, const NodeAddOptions& node);
// Waits until no group counts it. Errc::not_found: no such node.
[[nodiscard]] Status node_remove(const Options& options, std::int32_t id, bool no_wait);
// Settings of nodes that change while they run.
[[nodiscard]] Status config_show(const Options& options, const ConfigShowOptions& show);
[[nodiscard]] Status config_set(const Options& options, const ConfigChangeOptions& wanted);
[[nodiscard]] Status config_remove(const Options& options, const ConfigChangeOptions& wanted);
// Who may log in. Errc::not_found: no such user.
[[nodiscard]] Status user_list(const Options& options);
[[nodiscard]] Status user_create(const Options& options, const UserPasswordOptions& user);
[[nodiscard]] Status user_password(const Options& options, const UserPasswordOptions& user);
[[nodiscard]] Status user_alter(const Options& options, const UserAlterOptions& user);
[[nodiscard]] Status user_delete(const Options& options, const std::string& name);
// Users and rules of a Kafka cluster, without their passwords, which it tells nobody.
[[nodiscard]] Status user_import(const Options& options, const UserImportOptions& from);
// Who may do what. Those that count for the user and the resources that are named, of which one is enough.
[[nodiscard]] Status acl_list(const Options& options, const AclWords& about);
[[nodiscard]] Status acl_add(const Options& options, const std::set<auth::Acl>& rules);
// Whether they allow or deny. Errc::not_found: there is none of them.
[[nodiscard]] Status acl_remove(const Options& options, const std::set<auth::Acl>& rules);
// A number, or a size with its unit.
[[nodiscard]] std::optional<double> quota_value(std::string_view text);
// How much clients may take. Those for whom is named, or all.
[[nodiscard]] Status quota_list(const Options& options, const QuotaOptions& about);
[[nodiscard]] Status quota_set(const Options& options, const QuotaOptions& quota);
// Errc::not_found: there is none of them.
[[nodiscard]] Status quota_remove(const Options& options, const QuotaOptions& quota);
// Leads from an open cluster to one where everybody logs in, by TLS.
[[nodiscard]] Status secure(const Options& options, const SecureOptions& requested);
// New certificates for the nodes, by the same CA.
[[nodiscard]] Status secure_renew(const Options& options, const SecureOptions& requested);
// Another CA, and another secret of the cluster, in the place of those there are.
[[nodiscard]] Status secure_change_ca(const Options& options, const SecureOptions& requested);
[[nodiscard]] Status secure_change_secret(const Options& options, const SecureOptions& requested);
// Reads files only, no server. Fails with Errc::corruption when damage was found, after printing everything.
[[nodiscard]] Status wal_dump(const Options& options, const WalDumpOptions& dump);

}  // namespace esc::esctl
