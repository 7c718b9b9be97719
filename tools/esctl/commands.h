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
#include "connection_settings.h"
#include "esc/base/result.h"
#include "esc/client/transactions.h"
#include "name_selection.h"
#include "outcome.h"
#include "record_input.h"
#include "session.h"

namespace esc::esctl {

enum class Output { table, json };

// The global options.
struct Options {
  std::string bootstrap = kDefaultBootstrap;  // one or more HOST:PORT, comma-separated
  bool names_bootstrap = false;               // `bootstrap` is not the default
  ConnectionOptions given{};
  std::string socket{};  // the path of an admin socket, or empty
  double timeout_s = 10;
  Output output = Output::table;

  [[nodiscard]] Deadline deadline() const {
    return std::chrono::steady_clock::now() +
           std::chrono::milliseconds(static_cast<std::int64_t>(timeout_s * 1000));
  }
  [[nodiscard]] std::vector<std::string> addresses() const { return client::addresses_in(bootstrap); }
  [[nodiscard]] Session session() const { return {addresses(), std::chrono::milliseconds(timeout_ms())}; }
  [[nodiscard]] std::int32_t timeout_ms() const { return static_cast<std::int32_t>(timeout_s * 1000); }
};

struct TopicCreateOptions {
  std::string name;
  std::int32_t partitions = -1;          // -1 selects the server's default
  std::int16_t replication_factor = -1;  // -1 selects the server's default
  std::vector<std::string> configs;      // "key=value"
  std::string like;                      // an optional topic to copy the partition count and settings from
  bool validate_only = false;
  bool if_not_exists = false;
};
struct MoveOptions {
  std::int32_t group = 0;
  std::vector<std::int32_t> nodes;  // the preferred leader first; empty selects all nodes
  bool cancels = false;             // return to the nodes before the move in progress
  bool confirmed = false;           // do not ask before reducing the number of replicas
  bool no_wait = false;
};
struct SplitOptions {
  std::int32_t group = 0;
  std::vector<std::string> topics;  // the topics to pass; empty selects half of each topic
  bool no_wait = false;
};
struct BalanceOptions {
  std::int32_t replicas = 0;  // a new replication factor, or 0
  bool confirmed = false;     // do not ask before reducing the number of replicas
  bool waits = false;
};

struct TopicAlterOptions {
  std::string name;
  std::int32_t partitions = 0;       // the new partition count, or 0 to keep it
  std::vector<std::string> set;      // KEY=VALUE
  std::vector<std::string> removed;  // keys
  bool confirmed = false;            // do not ask before reducing the number of replicas
  bool validate_only = false;
};

struct TopicDeleteOptions {
  NameSelection selection;
  bool if_exists = false;
};
struct TopicEmptyOptions {
  std::string name;
  std::vector<std::int32_t> partitions;  // empty for all partitions
  std::string before = "latest";         // an offset, or a time
  bool execute = false;                  // false for a dry run
};
struct TopicProduceOptions {
  std::string topic;
  RecordOptions record;
  bool tombstone = false;                // produce one record with a null value
  std::optional<std::string> delimiter;  // see LineReader
  wire::Codec codec = wire::Codec::none;
};
struct TopicConsumeOptions {
  std::vector<std::string> topics;
  std::vector<std::int32_t> partitions;  // empty for all partitions
  std::string from = "start";
  std::string until = "end";
  bool follow = false;
  std::int64_t count = INT64_MAX;
  std::string format = "%v\\n";
  std::optional<std::string> group;
  client::Isolation isolation = client::Isolation::read_committed;
};
struct GroupListOptions {
  std::string sort = "name";  // name, lag or seconds
  bool no_lag = false;
};
enum class GroupDetails : std::uint8_t { members, lag };
struct GroupResetOptions {
  std::string group;
  std::vector<std::string> topics;
  bool all_topics = false;               // the topics with committed offsets
  std::vector<std::int32_t> partitions;  // empty for all partitions
  // Exactly one of `to`, `shift` and `file` is set.
  std::string to;
  std::optional<std::int64_t> shift;
  std::string file;
  bool exports = false;  // print the new offsets as CSV
  bool execute = false;  // false for a dry run
  bool create = false;   // allow a consumer group that does not exist yet
};
struct TransactionListOptions {
  bool open = false;                 // list only open transactions
  std::int64_t longer_than_ms = -1;  // list only transactions that have been open for longer
  std::string topic;                 // if set, list only transactions that have written to this topic
};
struct TopicLeadOptions {
  std::string topic;
  std::int32_t node = 0;
  std::vector<std::int32_t> partitions;  // empty for all partitions
};
struct NodeAddOptions {
  std::int32_t id = 0;
  std::string peer;   // HOST:PORT
  std::string kafka;  // HOST:PORT
  std::string rack;
  bool no_wait = false;
};
struct ConfigShowOptions {
  std::vector<std::string> names;  // if empty, show the dynamic overrides
  std::int32_t node = -1;          // -1 for all nodes
  bool all = false;
};
struct ConfigChangeOptions {
  std::vector<std::string> settings;  // KEY=VALUE, or keys
  std::int32_t node = -1;             // -1 for all nodes
};
struct UserPasswordOptions {
  std::string name;
  bool administrator = false;  // only for a new user
  std::string password_file;   // if empty, the password comes from a prompt or standard input
  bool generate = false;
  std::int64_t former_ms = 0;       // how long the previous password stays valid
  std::vector<std::string> groups;  // the user groups of a new user
};
struct UserAlterOptions {
  std::string name;
  std::optional<bool> administrator;  // unchanged if unset
  std::optional<bool> locked;
  std::vector<std::string> groups_added;
  std::vector<std::string> groups_removed;
};
struct UserImportOptions {
  std::string bootstrap;       // the source Kafka cluster
  std::string command_config;  // an optional properties file for the source cluster
  bool generate = false;       // generate passwords for the imported users
  bool with_groups = false;    // copy the ACLs for Group: principals
};
struct QuotaOptions {
  // The quota entity. An empty field is not part of the entity, and "*" selects the default entity.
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
  std::string user = "admin";                      // the first administrator
  std::map<std::int32_t, std::string> addresses;   // overrides the HOST:PORT of a node's new listener
  std::multimap<std::int32_t, std::string> names;  // more names for certificates; the node 0 means all nodes
  CompanyCa company;
  // how long a disconnected client still counts as a user of the old listener
  std::int64_t since_ms = std::int64_t{7} * 24 * 3600 * 1000;
  bool closes = false;    // also require TLS on the original ports (--enforce)
  bool forces = false;    // enforce even if clients still use those ports
  bool finishes = false;  // confirms that all clients trust the new CA
  bool no_wait = false;
};
struct WalDumpOptions {
  std::string directory;
  std::optional<std::uint32_t> group;
  bool entries = false;
};

[[nodiscard]] Status topic_create(const Options& options, const TopicCreateOptions& topic);
// Lists topics. Names that begin with "__" are included only if `internal` is true.
[[nodiscard]] Status topic_list(const Options& options, bool internal);
[[nodiscard]] Status topic_describe(const Options& options, const NameSelection& selection);
[[nodiscard]] Status topic_alter(const Options& options, const TopicAlterOptions& topic);
// Makes the node the leader of these partitions, and thus of all other partitions in their Raft groups.
[[nodiscard]] Status topic_lead(const Options& options, const TopicLeadOptions& lead);
// Produces one record.
[[nodiscard]] Status topic_send(const Options& options, const TopicProduceOptions& wanted);
// Produces one record per line of standard input, unless the options give the value.
[[nodiscard]] Status topic_produce(const Options& options, const TopicProduceOptions& wanted);
[[nodiscard]] Status topic_consume(const Options& options, const TopicConsumeOptions& wanted);
// Deletes the records before an offset or time.
[[nodiscard]] Status topic_empty(const Options& options, const TopicEmptyOptions& topic);
[[nodiscard]] Status topic_delete(const Options& options, const TopicDeleteOptions& topics);
[[nodiscard]] Status group_list(const Options& options, const GroupListOptions& list);
// Fails with Errc::not_found if a consumer group does not exist.
[[nodiscard]] Status group_describe(const Options& options, const NameSelection& selection,
                                    GroupDetails details);
[[nodiscard]] Status group_reset(const Options& options, const GroupResetOptions& reset);
// If `topic` is not empty, deletes only the consumer groups' committed offsets for that topic.
[[nodiscard]] Status group_delete(const Options& options, const NameSelection& selection,
                                  const std::string& topic);
// These commands manage named contexts, and contact no cluster. context_use() accepts an empty name for none.
[[nodiscard]] Status context_create(const Options& options, const std::string& name, bool replaces);
[[nodiscard]] Status context_use(const Options& options, const std::string& name);
[[nodiscard]] Status context_delete(const Options& options, const std::string& name);
[[nodiscard]] Status context_list(const Options& options);
[[nodiscard]] Status context_show(const Options& options);
[[nodiscard]] Status transaction_list(const Options& options, const TransactionListOptions& wanted);
// Fails with Errc::not_found if the transactional id does not exist.
[[nodiscard]] Status transaction_describe(const Options& options, const std::string& id);
// Fails if the id has no open transaction, or if the transaction is already committed.
[[nodiscard]] Status transaction_abort(const Options& options, const std::string& id);
// Returns the exit code for a healthy, degraded or unhealthy cluster.
[[nodiscard]] Result<ExitCode> cluster_status(const Options& options);
// Prints the topic sizes, and estimates when the disks will be full.
[[nodiscard]] Status cluster_disk(const Options& options);
// Prints the causes of produce latency, sampled for `seconds`.
[[nodiscard]] Status cluster_slow(const Options& options, double seconds);
struct SlowHistoryOptions {
  std::int64_t from_ms = 0;
  std::int64_t to_ms = INT64_MAX;
  std::string topic{};  // empty for all topics
  std::string trace{};  // the path of a trace file to write, or empty
};
// Prints the causes of past slow requests.
[[nodiscard]] Status cluster_slow_history(const Options& options, const SlowHistoryOptions& wanted);
// Transfers the leadership of each Raft group to its preferred leader.
[[nodiscard]] Status cluster_balance(const Options& options);
// Increases the number of Raft groups to `groups`. If `groups` is 0, only prints the current number.
[[nodiscard]] Status cluster_groups(const Options& options, std::int32_t groups);
[[nodiscard]] Status cluster_placement(const Options& options);
// Moves a Raft group and waits until the move has ended. After Errc::timeout, the move continues.
[[nodiscard]] Status cluster_move(const Options& options, const MoveOptions& move);
[[nodiscard]] Status cluster_split(const Options& options, const SplitOptions& split);
// Shows the automatic moves and splits. After Errc::timeout, they continue.
[[nodiscard]] Status balance(const Options& options, const BalanceOptions& wanted);
[[nodiscard]] Status cluster_upgrade(const Options& options, bool finalizes, bool confirmed);
[[nodiscard]] Status node_list(const Options& options);
// Adds a node and waits until it is a voter in its Raft groups. After Errc::timeout, the cluster continues to
// add the node.
[[nodiscard]] Status node_add(const Options& options, const NodeAddOptions& node);
// Decommissions a node and waits until it has left all Raft groups. Fails with Errc::not_found for an unknown
// node.
[[nodiscard]] Status node_remove(const Options& options, std::int32_t id, bool no_wait,
                                 bool reduces_replicas);
// These commands manage dynamic settings.
[[nodiscard]] Status config_show(const Options& options, const ConfigShowOptions& show);
[[nodiscard]] Status config_set(const Options& options, const ConfigChangeOptions& wanted);
// Works like config_set(), but prints nothing.
[[nodiscard]] Status set_settings(const Options& options, const ConfigChangeOptions& wanted);
[[nodiscard]] Status config_remove(const Options& options, const ConfigChangeOptions& wanted);
// These commands manage users. They fail with Errc::not_found for an unknown user.
[[nodiscard]] Status user_list(const Options& options);
[[nodiscard]] Status user_create(const Options& options, const UserPasswordOptions& user);
[[nodiscard]] Status user_password(const Options& options, const UserPasswordOptions& user);
[[nodiscard]] Status user_alter(const Options& options, const UserAlterOptions& user);
[[nodiscard]] Status user_delete(const Options& options, const std::string& name);
// Imports the users and ACLs of a Kafka cluster. Kafka does not expose passwords, so they are not copied.
[[nodiscard]] Status user_import(const Options& options, const UserImportOptions& from);
// Lists the ACLs that apply to the given user and to any of the given resources.
[[nodiscard]] Status acl_list(const Options& options, const AclWords& about);
[[nodiscard]] Status acl_add(const Options& options, const std::set<auth::Acl>& rules);
// Removes these ACLs, both ALLOW and DENY. Fails with Errc::not_found if none exists.
[[nodiscard]] Status acl_remove(const Options& options, const std::set<auth::Acl>& rules);
// Parses a number, or a size with a unit.
[[nodiscard]] std::optional<double> quota_value(std::string_view text);
// Lists the quotas of the given entity, or all quotas if none is given.
[[nodiscard]] Status quota_list(const Options& options, const QuotaOptions& about);
[[nodiscard]] Status quota_set(const Options& options, const QuotaOptions& quota);
// Fails with Errc::not_found if none of the quotas exists.
[[nodiscard]] Status quota_remove(const Options& options, const QuotaOptions& quota);
// Guides the operator through enabling TLS and SASL authentication.
[[nodiscard]] Status secure(const Options& options, const SecureOptions& requested);
// Issues new node certificates from the same CA.
[[nodiscard]] Status secure_renew(const Options& options, const SecureOptions& requested);
// These commands rotate the CA and the cluster secret.
[[nodiscard]] Status secure_change_ca(const Options& options, const SecureOptions& requested);
[[nodiscard]] Status secure_change_secret(const Options& options, const SecureOptions& requested);
// Writes the archive to `file`, to standard output for "-", or under a default name if `file` is empty.
[[nodiscard]] Status debug_bundle(const Options& options, const std::string& file);
// Prints WAL files without contacting a server. If it finds corruption, it finishes printing and then fails
// with Errc::corruption.
[[nodiscard]] Status wal_dump(const Options& options, const WalDumpOptions& dump);

}  // namespace esc::esctl
