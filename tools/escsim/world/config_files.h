// Gives the nodes configuration files with different values of policy keys, edits them at restarts, and
// checks the values that the nodes use against the rules of docs/decisions/0073-policy.md.
//
// The model computes the base values from the files that it has handed out. The catalog tells it only who is
// a member, and when the cluster has taken which of those files.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "host.h"

namespace esc::escsim {

class ConfigFiles {
 public:
  static constexpr std::size_t kKeys = 5;

  ConfigFiles(World& world, Prng prng);

  // Writes or edits the file of a node that is about to start.
  void edit(const Host& host, bool has_blank_disk);
  void apply(NodeId node, broker::BrokerOptions& options) const;
  // Call it after every iteration of a core. Fails the seed if the core uses a weaker value than it may.
  void observe(const Host& host, broker::Broker& broker);
  // Returns why the nodes do not all use the values that the rules require, or an empty string if they do.
  [[nodiscard]] std::string unsettled(const std::vector<std::unique_ptr<Host>>& hosts) const;

 private:
  using File = std::array<std::optional<std::int64_t>, kKeys>;  // nullopt if the file lacks the key
  struct Policy {
    std::array<std::int64_t, kKeys> base{};
    std::map<NodeId, File> files{};
    std::set<NodeId> awaited{};
  };

  [[nodiscard]] std::optional<std::int64_t> draw(std::size_t key);
  [[nodiscard]] bool may_have_short_retention(NodeId node) const;
  void follow(const catalog::Catalog& catalog);
  void begin_adoption(const catalog::Policy& first);
  void take(NodeId node, const File& file);
  void take_edit(std::size_t key, std::optional<std::int64_t> value);
  void follow_all_files(std::size_t key);
  [[nodiscard]] std::int64_t weakest(std::size_t key, NodeId node, const Policy& policy,
                                     const catalog::Catalog& catalog) const;

  World& world_;
  Prng prng_;
  File goal_;                                   // most edits copy a value from this file
  std::map<NodeId, std::vector<File>> handed_;  // the last one is the current file
  bool enforces_acls_ = false;                  // the ACL administrator has turned authorization on
  Index followed_;
  std::set<NodeId> members_;
  Policy policy_;
  std::map<Index, Policy> history_;  // by Catalog::policy_index()
};

}  // namespace esc::escsim
