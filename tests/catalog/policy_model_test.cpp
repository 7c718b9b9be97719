// Explores every order of edits, reports, controller steps and membership changes for one policy key. The
// product's functions make all decisions, and the model caches their results.
//
// Node 1 is the controller. Node 3 can be removed, and node 4 can join. Every node has the newest catalog.
#include <array>
#include <map>
#include <string>

#include "esc/catalog/policy.h"
#include "esc/settings/value.h"
#include "scale_model/search.h"

namespace esc::catalog::policy_model {
namespace {

using scale_model::Steps;
using scale_model::u8;

constexpr u8 kNodes = 4;
constexpr const char* kWeakened = "the base value is weaker, but not every file wrote it";
constexpr const char* kBelowFile = "an awaited node uses less than its file";
constexpr const char* kDisagreement = "a node at rest does not use the base value";

// A base value is kWeak only if that differs from the default.
enum Value : u8 { kWeak, kAbsent, kStrong, kNone };
using Values = std::array<Value, kNodes>;
using Flags = std::array<bool, kNodes>;
constexpr std::array kEdits = {"node {} restarts with the weak value", "node {} restarts without the key",
                               "node {} restarts with the strong value"};
constexpr Values kNoValues = {kNone, kNone, kNone, kNone};

struct Report {
  Value file = kNone;
  bool is_old = false;  // the sender's catalog lacks the last command::SetPolicy
  auto operator<=>(const Report&) const = default;
};
using Reports = std::array<Report, kNodes>;

// The catalog, with the key and the bug under test.
struct Stored {
  bool is_authorization = false;
  InjectedBug bug = InjectedBug::none;
  Flags members = {true, true, true, false};
  Flags awaited{};
  Values files = kNoValues;
  Value base = kNone;  // kNone before the adoption
  auto operator<=>(const Stored&) const = default;

  [[nodiscard]] const settings::NodeKey& key() const {
    return *settings::find_overriding_key(is_authorization ? "kafka.authorization" : "topics.retention_ms");
  }
  [[nodiscard]] Settings file(Value value) const {
    if (value == kAbsent) return {};
    if (is_authorization) return {{"kafka.authorization", value == kWeak ? "off" : "on"}};
    return {{"topics.retention_ms", value == kWeak ? "3600000" : "-1"}};
  }
  [[nodiscard]] Value value_with(const std::string& text) const {
    return text == "on" || text == "-1" ? kStrong : text == "3600000" ? kWeak : kAbsent;
  }
  [[nodiscard]] Value strength(Value value) const {
    return is_authorization && value == kWeak ? kAbsent : value;
  }
  [[nodiscard]] NodeOptions options(u8 node) const {
    NodeOptions made;
    made.node = NodeId(node + 1U);
    made.catalog_bug = bug;
    return made;
  }
  [[nodiscard]] Catalog catalog() const {
    NodeList list;
    Policy policy;
    for (u8 node = 0; node < kNodes; ++node) {
      if (members[node]) list.nodes.push_back({.node = NodeId(node + 1U)});
      if (awaited[node]) policy.awaited.emplace_back(node + 1U);
      if (files[node] != kNone) policy.files[NodeId(node + 1U)] = file(files[node]);
    }
    Catalog made;
    made.apply(Index(1), encode(command::SetNodes{list}));
    if (base == kNone) return made;
    policy.base = file(base);
    made.apply(Index(2), encode(command::SetPolicy{policy}));
    return made;
  }
  [[nodiscard]] Stored after(Catalog changed, const CatalogCommand& command) const {
    changed.apply(Index(3), encode(command));
    const Policy& policy = changed.policy();
    Stored next = *this;
    if (changed.has_policy()) next.base = value_with(file_value(key(), policy.base));
    for (u8 node = 0; node < kNodes; ++node) {
      const NodeId id(node + 1U);
      next.members[node] = changed.nodes().find(id) != nullptr;
      next.awaited[node] = std::ranges::contains(policy.awaited, id);
      next.files[node] = kNone;
      if (!policy.files.contains(id)) continue;
      for (const Value value : {kWeak, kAbsent, kStrong}) {
        if (policy.files.at(id) == file(value)) next.files[node] = value;
      }
    }
    return next;
  }
};

template <auto kFunction, class... Arguments>
auto cached(const Arguments&... arguments) {
  static std::map<std::string, decltype(kFunction(arguments...))> results;
  std::string bytes;
  (bytes.append(reinterpret_cast<const char*>(&arguments), sizeof arguments), ...);
  const auto [found, is_new] = results.try_emplace(bytes);
  if (is_new) found->second = kFunction(arguments...);
  return found->second;
}

Stored after_controller_step(const Stored& stored, const Reports& reports) {
  ClusterReports all;
  for (u8 node = 0; node < kNodes; ++node) {
    if (reports[node].file == kNone) continue;
    all[NodeId(node + 1U)] = {.catalog_index = Index(reports[node].is_old ? 1 : 2),
                              .file_values = stored.file(reports[node].file)};
  }
  Catalog catalog = stored.catalog();
  const NodeOptions options = stored.options(0);
  const auto command = next_policy_command(catalog, options, reported_files(catalog, options, all));
  return command ? stored.after(std::move(catalog), *command) : stored;
}

Stored after_removal(const Stored& stored) {
  Catalog catalog = stored.catalog();
  NodeList list = catalog.nodes();
  list.nodes.erase(list.nodes.begin() + 2);
  list.removed = {NodeId(3)};
  return stored.after(std::move(catalog), command::SetNodes{list});
}

Value used_value(const Stored& stored, u8 node, Value file) {
  NodeOptions options = stored.options(node);
  for (const auto& [name, text] : stored.file(file)) {
    EXPECT_TRUE(set_value<settings::NodeSettings>(stored.key(), options, text));
    options.written_keys = {stored.key().file_key};
  }
  return stored.value_with(value_of(stored.key(), static_settings(stored.catalog(), options)));
}

struct Cluster {
  Stored stored{};
  Values files{};
  u8 changes = 0;  // how many more edits and membership changes may happen
  Reports reports{};
  Report stale{};  // from the process that the last edit ended
  u8 stale_node = 0;
  Flags wrote_weak{};  // since the cluster was last at rest
  bool is_weakened = false;

  [[nodiscard]] bool goal() const {
    for (u8 node = 0; node < kNodes; ++node) {
      if (stored.members[node] && stored.files[node] != files[node]) return false;
    }
    return reports == Reports();
  }

  [[nodiscard]] const char* violation() const {
    if (is_weakened) return kWeakened;
    const bool is_at_rest = goal();
    for (u8 node = 0; node < kNodes; ++node) {
      if (!stored.members[node] || !(is_at_rest || stored.awaited[node])) continue;
      const Value used = cached<used_value>(stored, node, files[node]);
      if (stored.awaited[node] && used < stored.strength(files[node])) return kBelowFile;
      const bool is_minimum = stored.is_authorization && files[node] == kStrong;
      if (is_at_rest && used != (is_minimum ? kStrong : stored.base)) return kDisagreement;
    }
    return nullptr;
  }

  void edit(u8 node, Value value) {
    --changes;
    if (files[node] == kWeak) wrote_weak[node] = true;
    if (node == 0) reports = {};  // the controller's own report never travels
    stale = node == 0 ? Report() : Report{.file = files[node]};
    stale_node = node;
    files[node] = value;
  }

  void step_controller() {
    const Stored before = std::exchange(stored, cached<after_controller_step>(stored, reports));
    reports = {};
    if (stored != before && stale.file != kNone) stale.is_old = true;
    if (before.base != kNone && stored.base < before.base) {
      is_weakened = stored.base != stored.strength(kWeak);
      for (u8 node = 0; node < kNodes; ++node)
        is_weakened |= stored.members[node] && files[node] != kWeak && !wrote_weak[node];
    }
    if (goal() && (stale.file == kNone || stale.is_old)) wrote_weak = {};
  }

  void next(Steps<Cluster>& steps) const {
    if (reports != Reports() || !stored.members[2]) steps.add("the controller acts").step_controller();
    if (stale.file != kNone) {
      Cluster& after = steps.add_fault("a report of the previous process of node {} arrives", stale_node + 1);
      after.reports[std::exchange(after.stale_node, u8{0})] = std::exchange(after.stale, {});
    }
    for (u8 node = 0; node < kNodes; ++node) {
      if (!stored.members[node]) continue;
      if (files[node] != stored.files[node] || reports[node].file != kNone)
        steps.add("node {} reports", node + 1).reports[node] = {.file = files[node]};
      for (const Value value : {kWeak, kAbsent, kStrong}) {
        if (changes > 0 && value != files[node]) steps.add_fault(kEdits[value], node + 1).edit(node, value);
      }
    }
    if (changes > 0 && stored.members[2]) {
      Cluster& after = steps.add_fault("node 3 is removed");
      after.stored = cached<after_removal>(stored);
      --after.changes;
    }
    if (changes > 0 && !stored.members[3]) {
      Cluster& after = steps.add_fault("node 4 joins");
      after.stored.members[3] = true;
      --after.changes;
    }
  }
};

// The files differ, and the cluster has not adopted a policy.
Cluster before_adoption(Stored stored) {
  return {.stored = stored, .files = {kAbsent, kStrong, kWeak, kWeak}, .changes = 1};
}

// One more edit can make the base value weaker, or two if node 4 joins.
Cluster during_edit(Stored stored) {
  stored.files = {kWeak, kStrong, kWeak, kNone};
  stored.base = kStrong;
  return {.stored = stored, .files = {kWeak, kStrong, kWeak, kAbsent}, .changes = 2};
}

// The base value is weak, and node 4 has a stronger one.
Cluster with_weak_files(Stored stored) {
  stored.files = {kWeak, kWeak, kAbsent, kNone};
  stored.base = stored.strength(kWeak);
  return {.stored = stored, .files = {kWeak, kWeak, kAbsent, kStrong}, .changes = 2};
}

class PolicyModel : public testing::TestWithParam<bool> {
 protected:
  static Stored with(InjectedBug bug) { return {.is_authorization = GetParam(), .bug = bug}; }
  static void expect(const Cluster& first, std::string_view violation) {
    const scale_model::Search<Cluster> search(first);
    EXPECT_EQ(search.violation(), violation) << search.path();
    EXPECT_TRUE(!violation.empty() || search.states() > 300) << search.states();
  }
};

TEST_P(PolicyModel, keeps_its_invariants) {
  for (const auto start : {before_adoption, during_edit, with_weak_files})
    expect(start(with(InjectedBug::none)), "");
}

TEST_P(PolicyModel, detects_the_injected_bugs) {
  expect(before_adoption(with(InjectedBug::last_file_decides)), kWeakened);
  expect(before_adoption(with(InjectedBug::own_file_decides)), kDisagreement);
  Cluster agreed = during_edit(with(InjectedBug::one_edit_decides));
  agreed.files[0] = agreed.stored.files[0] = kStrong;
  expect(agreed, kWeakened);
}

INSTANTIATE_TEST_SUITE_P(, PolicyModel, testing::Bool(),
                         [](const auto& test) { return test.param ? "authorization" : "retention"; });

}  // namespace
}  // namespace esc::catalog::policy_model
