#include "esc/client/health.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <set>

#include "esc/base/epoll_cost.h"
#include "esc/base/text.h"

namespace esc::client {
namespace {

using NodeStatus = wire::NodeStatusResponse;
using Numbers = std::vector<std::int32_t>;

constexpr std::int64_t kBehindMsMax = 1000;
// The lag limit if the leader reports no lag time. This many entries can be in flight under normal load.
constexpr std::int64_t kEntriesBehindMax = 200;
constexpr std::int64_t kClockStepMs = 10'000;  // the threshold for reporting a clock offset
constexpr std::int64_t kFreePercentMin = 5;
constexpr std::int64_t kFreeInodesPercentMin = 10;
constexpr std::int64_t kDayMs = 24 * 3600 * 1000;
// The days before a certificate expires at which a note appears, and at which the cluster counts as degraded.
constexpr std::int64_t kCertificateDaysNoted = 60;
constexpr std::int64_t kCertificateDaysLeast = 7;
constexpr std::size_t kNodesThatSpareOne = 3;

bool among(std::span<const std::int32_t> numbers, std::int32_t number) {
  return std::ranges::find(numbers, number) != numbers.end();
}

std::string time_text(std::int64_t ms) {
  const std::int64_t seconds = ms / 1000;
  if (seconds < 120) return std::to_string(seconds) + " s";
  const std::int64_t minutes = seconds / 60;
  if (minutes < 120) return std::to_string(minutes) + " min";
  return minutes < 2880 ? std::to_string(minutes / 60) + " h" : std::to_string(minutes / 1440) + " days";
}

class HealthEvaluator {
 public:
  explicit HealthEvaluator(std::span<const NodeReport> nodes)
      : nodes_(nodes), groups_(static_cast<std::int32_t>(started_groups(nodes))) {}

  Health evaluate() {
    for (const NodeReport& node : nodes_) {
      if (node.status == nullptr)
        health_.degraded.push_back(counted("node", Numbers{node.id}) +
                                   (node.failure.empty() ? " is unreachable" : ": " + node.failure));
    }
    evaluate_leaders();
    evaluate_data();
    evaluate_disks();
    evaluate_links();
    evaluate_lags();
    evaluate_clocks();
    evaluate_certificates();
    evaluate_replicas();
    report_expiry_pause();
    report_due_deletions(false, "records with old timestamps expire",
                         "To keep them, raise retention.ms with esctl topic alter");
    report_due_deletions(true, "the delete delay ends after a promotion, and records are deleted",
                         "To keep them, run esctl mirror promote NAME --force --keep");
    report_moves();
    report_split();
    report_controller();
    report_limits();
    report_datagram_paths();
    report_open();
    report_epoll();
    evaluate_stops();
    return std::move(health_);
  }

 private:
  [[nodiscard]] const NodeReport* find(std::int32_t id) const {
    const auto found = std::ranges::find(nodes_, id, &NodeReport::id);
    return found == nodes_.end() ? nullptr : &*found;
  }
  [[nodiscard]] static const NodeStatus::Group* told(const NodeReport* node, std::int32_t group) {
    if (node == nullptr || node->status == nullptr) return nullptr;
    const auto index = static_cast<std::size_t>(group);
    const auto& groups = node->status->groups;
    return index < groups.size() && !groups[index].absent ? &groups[index] : nullptr;
  }
  [[nodiscard]] const NodeStatus::Group* told(std::int32_t node, std::int32_t group) const {
    return told(find(node), group);
  }

  // Returns the leader's view of the Raft group, or null.
  [[nodiscard]] const NodeStatus::Group* leading(std::int32_t group) const {
    const auto index = static_cast<std::size_t>(group);
    const NodeStatus* const leader = leader_status(nodes_, index);
    return leader == nullptr ? nullptr : &leader->groups[index];
  }
  // Returns the leader's view or, without a leader, that of the node with the longest Raft log.
  [[nodiscard]] const NodeStatus::Group* newest(std::int32_t group) const {
    const NodeStatus::Group* newest = leading(group);
    if (newest != nullptr) return newest;
    for (const NodeReport& node : nodes_) {
      const NodeStatus::Group* const own = told(&node, group);
      if (own != nullptr && (newest == nullptr || own->last_index > newest->last_index)) newest = own;
    }
    return newest;
  }
  // Returns the nodes of a moved Raft group. Every node knows them, even if no replica responds.
  [[nodiscard]] Numbers placed(std::int32_t group) const {
    for (const NodeReport& node : nodes_) {
      if (node.status == nullptr || group >= std::ssize(node.status->groups)) continue;
      const NodeStatus::Group& own = node.status->groups[static_cast<std::size_t>(group)];
      const auto& ids = own.former_nodes.empty() ? own.placed_nodes : own.former_nodes;
      if (!ids.empty()) return {ids.begin(), ids.end()};
    }
    return {};
  }
  // Returns true if a move is filling the node's replica or has left it behind. The Raft group does not need
  // it.
  [[nodiscard]] static bool is_spare(const NodeStatus::Group& leader, std::int32_t node) {
    if (!leader.is_moved() || among(leader.voters, node)) return false;
    const bool is_placed = leader.placed_nodes.empty() || among(leader.placed_nodes, node);
    return !is_placed || leader.is_newcomer(node);
  }
  // Returns the voters. A single node reports none, but is itself the voter.
  [[nodiscard]] Numbers voters(std::int32_t group) const {
    const NodeStatus::Group* const known = newest(group);
    if (known == nullptr || (known->is_moved() && known->voters.empty())) return placed(group);
    if (known->voters.empty() && known->leader_id != -1) return {known->leader_id};
    return {known->voters.begin(), known->voters.end()};
  }

  // Returns true if the node's replica is empty although the Raft group has data.
  [[nodiscard]] bool blank(std::int32_t node, std::int32_t group) const {
    const NodeStatus::Group* const own = told(node, group);
    const NodeStatus::Group* const known = newest(group);
    return own != nullptr && known != nullptr && own->last_index == 0 && known->last_index > 0;
  }
  // Returns true unless one of the two nodes reports that it has no link to the other.
  [[nodiscard]] bool linked(std::int32_t a, std::int32_t b, std::int32_t group) const {
    const auto sees = [&](std::int32_t from, std::int32_t to) {
      const NodeStatus::Group* const own = told(from, group);
      return own == nullptr || among(own->linked, to);
    };
    return sees(a, b) && sees(b, a);
  }
  // Returns the node's replication lag as text, if the leader reports an excessive lag.
  [[nodiscard]] static std::optional<std::string> late(const NodeStatus::Group& leader, std::int32_t node) {
    const auto peer = std::ranges::find(leader.peers, node, &NodeStatus::Peer::node_id);
    if (peer == leader.peers.end()) return std::nullopt;
    if (peer->behind_ms > kBehindMsMax) return time_text(peer->behind_ms);
    if (peer->behind_ms >= 0) return std::nullopt;
    const std::int64_t silent_ms = peer->last_contact_ms < 0 ? leader.elected_ms : peer->last_contact_ms;
    if (silent_ms > kBehindMsMax) return time_text(silent_ms);
    const std::int64_t entries = leader.last_index - peer->match_index;
    if (entries <= kEntriesBehindMax) return std::nullopt;
    return std::to_string(entries) + " Raft log entries";
  }
  // Returns true if the replica is healthy and caught up, so that it can contribute to a quorum.
  [[nodiscard]] bool fit(std::int32_t node, std::int32_t group) const {
    const NodeStatus::Group* const own = told(node, group);
    if (own == nullptr || own->disk > NodeStatus::kDiskFine || blank(node, group)) return false;
    const NodeStatus::Group* const leader = leading(group);
    return leader == nullptr || leader->leader_id == node || !late(*leader, node);
  }
  // Returns true if a voter in `left` can reach `needed` of these voters, including itself.
  [[nodiscard]] bool can_go_on(const Numbers& left, std::size_t needed, std::int32_t group) const {
    return std::ranges::any_of(left, [&](std::int32_t leader) {
      const auto reached = std::ranges::count_if(
          left, [&](std::int32_t other) { return other == leader || linked(leader, other, group); });
      return static_cast<std::size_t>(reached) >= needed;
    });
  }

  [[nodiscard]] std::string why_no_leader(std::int32_t group) const {
    const Numbers all = voters(group);
    Numbers silent;
    Numbers without;
    Numbers left;
    for (const std::int32_t voter : all) {
      (told(voter, group) == nullptr ? silent : blank(voter, group) ? without : left).push_back(voter);
    }
    const std::size_t needed = all.size() / 2 + 1;
    if (left.size() < needed && !without.empty()) {
      return counted("node", without) +
             (without.size() == 1 ? " is running but has" : " are running but have") +
             " no replica data. Check that the disks are mounted. If the data is lost, see \"Recover from "
             "data loss on a majority of nodes\" in docs/operations.md";
    }
    if (left.size() < needed)
      return counted("node", silent) +
             (silent.size() == 1 ? " is unreachable; start it" : " are unreachable; start them");
    if (!can_go_on(left, needed, group)) return "the voters are running but cannot reach each other";
    return std::string(kElecting);
  }

  void evaluate_leaders() {
    std::map<std::string, Numbers> reasons;
    for (std::int32_t group = 0; group < groups_; ++group) {
      if (leading(group) == nullptr) reasons[why_no_leader(group)].push_back(group);
    }
    for (const auto& [why, groups] : reasons) {
      health_.unhealthy.push_back(counted("Raft group", groups) + (groups.size() == 1 ? " has" : " have") +
                                  " no leader: " + why);
    }
  }

  // Returns the Raft groups for which `is_so` returns true.
  template <class F>
  [[nodiscard]] Numbers groups_where(F&& is_so) const {
    Numbers groups;
    for (std::int32_t group = 0; group < groups_; ++group) {
      if (is_so(group)) groups.push_back(group);
    }
    return groups;
  }

  void evaluate_data() {
    for (const NodeReport& node : nodes_) {
      if (node.status != nullptr && node.status->topics < 0 && node.status->has_moved_groups())
        health_.degraded.push_back(
            counted("node", Numbers{node.id}) +
            " has no current cluster metadata and serves no client: see its server log");
      const Numbers groups = groups_where([&](std::int32_t group) {
        return leading(group) != nullptr && !is_spare(*leading(group), node.id) && blank(node.id, group);
      });
      if (!groups.empty())
        health_.degraded.push_back(counted("node", Numbers{node.id}) + " has no data for " +
                                   counted("Raft group", groups) +
                                   " yet and is resynchronizing from the other nodes");
    }
  }

  void evaluate_disks() {
    for (const NodeReport& node : nodes_) {
      const auto with = [&](std::int8_t disk) {
        return groups_where([&](std::int32_t group) {
          const NodeStatus::Group* const own = told(&node, group);
          return own != nullptr && own->disk == disk;
        });
      };
      const std::string name = counted("node", Numbers{node.id});
      const bool full = !with(NodeStatus::kDiskFull).empty();
      if (full)
        health_.degraded.push_back(name + ": its disk is full and cannot store more records" +
                                   space_of(node));
      if (!with(NodeStatus::kDiskHangs).empty())
        health_.degraded.push_back(name + ": its disk is stalled and does not complete writes");
      if (full || node.status == nullptr) continue;
      for (const NodeStatus::Disk& disk : node.status->disks) {
        if (disk.free_bytes * 100 < disk.total_bytes * kFreePercentMin || lacks_inodes(disk))
          health_.notes.push_back(name + ": " + percent_of(disk));
      }
    }
  }
  [[nodiscard]] static bool lacks_inodes(const NodeStatus::Disk& disk) {
    return disk.free_inodes < disk.total_inodes / 100 * kFreeInodesPercentMin ||
           (disk.total_inodes > 0 && disk.free_inodes == 0);
  }
  [[nodiscard]] static std::string percent_of(const NodeStatus::Disk& disk) {
    const std::string has = shown(disk.directory) + " has ";
    const std::string bytes =
        std::to_string(disk.total_bytes == 0 ? 0 : disk.free_bytes * 100 / disk.total_bytes) + " % free";
    if (!lacks_inodes(disk)) return has + bytes;
    const std::string inodes =
        std::to_string(disk.free_inodes) + " of " + std::to_string(disk.total_inodes) + " inodes free";
    // A node without inodes reports no free bytes, whatever the file system has.
    return has + (disk.free_inodes == 0 ? inodes : bytes + " and " + inodes);
  }
  [[nodiscard]] static std::string space_of(const NodeReport& node) {
    std::string text;
    for (const NodeStatus::Disk& disk : node.status->disks)
      text += (text.empty() ? " (" : ", ") + percent_of(disk);
    return text.empty() ? text : text + ")";
  }

  void evaluate_links() {
    for (std::size_t a = 0; a < nodes_.size(); ++a) {
      Numbers unreached;
      std::size_t others = 0;
      for (std::size_t b = 0; b < nodes_.size(); ++b) {
        if (a == b || nodes_[a].status == nullptr || nodes_[b].status == nullptr) continue;
        ++others;
        const Numbers groups = groups_where([&](std::int32_t group) {
          const Numbers members = voters(group);
          return among(members, nodes_[a].id) && among(members, nodes_[b].id) &&
                 !linked(nodes_[a].id, nodes_[b].id, group);
        });
        if (!groups.empty()) unreached.push_back(nodes_[b].id);
      }
      if (!unreached.empty() && unreached.size() == others && others > 1) {
        health_.degraded.push_back(counted("node", Numbers{nodes_[a].id}) +
                                   " is running but cannot reach any other node: see its server log");
        cut_off_.insert(nodes_[a].id);
      }
      for (const std::int32_t other : unreached) broken_.insert(std::minmax(nodes_[a].id, other));
    }
    for (const auto& [a, b] : broken_) {
      if (!cut_off_.contains(a) && !cut_off_.contains(b))
        health_.degraded.push_back(
            counted("node", Numbers{a, b}) +
            " cannot reach each other: check the network between them and their server logs");
    }
  }

  void evaluate_lags() {
    for (const NodeReport& node : nodes_) {
      std::string by;
      const Numbers groups = groups_where([&](std::int32_t group) {
        const NodeStatus::Group* const leader = leading(group);
        if (leader == nullptr || node.status == nullptr || blank(node.id, group) ||
            is_spare(*leader, node.id) || broken_.contains(std::minmax(node.id, leader->leader_id)))
          return false;
        const auto lag = late(*leader, node.id);
        if (lag && by.empty()) by = *lag;
        return lag.has_value();
      });
      if (!groups.empty())
        health_.degraded.push_back(counted("node", Numbers{node.id}) + " is behind in " +
                                   counted("Raft group", groups) + " by " + by);
    }
  }

  void evaluate_clocks() {
    std::vector<std::int64_t> ahead;
    for (const NodeReport& node : nodes_) {
      if (node.status != nullptr && node.status->wall_ms > 0)
        ahead.push_back(node.status->wall_ms - node.heard_ms);
    }
    if (ahead.size() < kNodesThatSpareOne) return;  // with two clocks, either could be the wrong one
    std::ranges::sort(ahead);
    const std::int64_t median = ahead[ahead.size() / 2];
    for (const NodeReport& node : nodes_) {
      if (node.status == nullptr || node.status->wall_ms == 0) continue;
      const std::int64_t off = node.status->wall_ms - node.heard_ms - median;
      if (std::abs(off) > kClockStepMs)
        health_.notes.push_back(counted("node", Numbers{node.id}) + ": its clock is " +
                                time_text(std::abs(off)) + (off > 0 ? " ahead of" : " behind") +
                                " the other nodes");
    }
  }

  void evaluate_certificate(const NodeReport& node, const std::string& name, std::int64_t end_ms) {
    const std::int64_t left = end_ms - node.heard_ms;
    if (end_ms == 0 || left >= kCertificateDaysNoted * kDayMs) return;
    const std::string what =
        left <= 0 ? " has expired, so TLS clients cannot connect" : " expires in " + time_text(left);
    (left < kCertificateDaysLeast * kDayMs ? health_.degraded : health_.notes)
        .push_back(counted("node", Numbers{node.id}) + ": " + name + what +
                   ". Renew it; see \"certificate_ends\" in docs/reference/log-messages.md");
  }

  void evaluate_certificates() {
    for (const NodeReport& node : nodes_) {
      if (node.status == nullptr) continue;
      evaluate_certificate(node, "its certificate", node.status->certificate_end_ms);
      for (const auto& own : node.status->listener_certificates)
        evaluate_certificate(node, "the certificate of listener " + shown(own.listener), own.end_ms);
    }
  }

  // Without a replication factor, the operator may have chosen a small cluster.
  void evaluate_replicas() {
    const NodeStatus::Group* const controller = leading(0);
    const NodeReport* const node = controller == nullptr ? nullptr : find(controller->leader_id);
    if (node == nullptr || node->status->missing_replicas == 0) return;
    const std::int32_t missing = node->status->missing_replicas;
    (node->status->replication_factor > 0 ? health_.degraded : health_.notes)
        .push_back("all partitions are under-replicated and lack " + std::to_string(missing) +
                   (missing == 1 ? " replica" : " replicas") +
                   ", because nodes were removed: add nodes with esctl node add");
  }

  void report_expiry_pause() {
    const NodeStatus::Group* longest = nullptr;
    for (std::int32_t group = 0; group < groups_; ++group) {
      const NodeStatus::Group* const leader = leading(group);
      if (leader != nullptr && leader->expiry_pause_ms > (longest == nullptr ? 0 : longest->expiry_pause_ms))
        longest = leader;
    }
    if (longest != nullptr)
      health_.notes.push_back(
          "expiry is paused for " + time_text(longest->expiry_pause_ms) +
          ", because the clock has jumped by " + time_text(longest->clock_jump_ms) +
          " across a restart. Unless the cluster was down for so long, correct the clock now");
  }

  void report_due_deletions(bool is_after_promotion, const std::string& what, const std::string& remedy) {
    constexpr std::size_t kNamesMax = 20;
    std::set<std::string> topics;
    std::int64_t in_ms = INT64_MAX;
    for (const NodeReport& node : nodes_) {
      if (node.status == nullptr) continue;
      for (const NodeStatus::DueDeletion& due : node.status->due_deletions) {
        if (due.is_after_promotion != is_after_promotion) continue;
        topics.insert(due.topic.empty() ? "(hidden by ACLs)" : shown(due.topic));
        in_ms = std::min(in_ms, due.in_ms);
      }
    }
    if (topics.empty()) return;
    std::string names;
    for (const std::string& topic : topics | std::views::take(kNamesMax))
      names += (names.empty() ? "" : ", ") + topic;
    if (topics.size() > kNamesMax) names += " and more";
    health_.notes.push_back((topics.size() == 1 ? "topic " : "topics ") + names + ": " + what + " in " +
                            time_text(in_ms) + ". " + remedy);
  }

  void report_moves() {
    const Numbers groups = groups_where([&](std::int32_t group) {
      return leading(group) != nullptr && !leading(group)->former_nodes.empty();
    });
    if (!groups.empty())
      health_.notes.push_back(counted("Raft group", groups) + (groups.size() == 1 ? " is" : " are") +
                              " moving: see esctl cluster placement");
  }

  void report_controller() {
    for (const NodeReport& node : nodes_) {
      if (node.status == nullptr) continue;
      for (const wire::String obstacle : node.status->balance_obstacles)
        health_.notes.push_back("balancing is blocked: " + shown(obstacle));
      for (const wire::String difference : node.status->policy_differences)
        health_.notes.push_back(shown(difference));
    }
  }

  // The child is always the last Raft group.
  void report_split() {
    for (const NodeReport& node : nodes_) {
      if (node.status == nullptr || node.status->groups.empty()) continue;
      const std::int32_t parent = node.status->groups[node.status->groups.size() - 1].split_from;
      if (parent < 0) continue;
      health_.notes.push_back(counted("Raft group", Numbers{parent}) +
                              " is being split: see esctl cluster placement");
      return;
    }
  }

  // A limit does not degrade the cluster: restarts and upgrades, which wait for health, remain safe.
  void report_limits() {
    std::map<std::string, Numbers> reporters;
    for (const NodeReport& node : nodes_) {
      if (node.status == nullptr) continue;
      for (const NodeStatus::Limit& limit : node.status->limits) {
        std::string text = "the limit " + shown(limit.name) +
                           (limit.rejecting               ? " has rejected requests"
                            : limit.used >= limit.maximum ? " is reached"
                                                          : " is nearly reached");
        if (limit.maximum > 0)
          text += " (" + std::to_string(limit.used) + " of " + std::to_string(limit.maximum) + ")";
        if (!limit.largest.empty()) text += ", and the largest user is " + shown(limit.largest);
        if (!limit.rejected.empty()) text += "; the last rejection was for " + shown(limit.rejected);
        if (Numbers& ids = reporters[text]; !among(ids, node.id)) ids.push_back(node.id);
      }
    }
    for (const auto& [text, ids] : reporters)
      health_.notes.push_back(counted("node", ids) + ": " + text +
                              ". See \"limit_near\" in docs/reference/log-messages.md");
  }

  void report_datagram_paths() {
    for (const NodeReport& node : nodes_) {
      if (node.status == nullptr || node.status->datagram_path.empty()) continue;
      std::int64_t links = 0;
      for (const NodeStatus::Group& group : node.status->groups) links += std::ssize(group.linked);
      if (node.status->datagram_links >= links) continue;
      health_.notes.push_back(counted("node", Numbers{node.id}) + ": tuning.net.datagram_path is " +
                              shown(node.status->datagram_path) + ", but " +
                              std::to_string(links - node.status->datagram_links) + " of " +
                              std::to_string(links) +
                              " links to other nodes use only TCP. The server log has the cause");
    }
  }

  void report_open() {
    Numbers open;
    for (const NodeReport& node : nodes_) {
      if (node.status != nullptr && node.status->open_addresses > 0) open.push_back(node.id);
    }
    if (!open.empty())
      health_.notes.push_back(
          counted("node", open) + (open.size() == 1 ? " accepts" : " accept") +
          " unauthenticated connections: see \"open_to_others\" in docs/reference/log-messages.md");
  }

  void report_epoll() {
    Numbers ids;
    for (const NodeReport& node : nodes_) {
      if (node.status != nullptr && node.status->uses_epoll) ids.push_back(node.id);
    }
    if (!ids.empty())
      health_.notes.push_back(counted("node", ids) + (ids.size() == 1 ? " uses" : " use") +
                              " epoll instead of io_uring. " + std::string(kEpollCost) +
                              ". escd doctor shows the cause and the fix");
  }

  void evaluate_stops() {
    Numbers needed_for;
    for (const NodeReport& node : nodes_) {
      if (node.status == nullptr) continue;
      const Numbers groups = groups_where([&](std::int32_t group) {
        const Numbers all = voters(group);
        Numbers left;
        std::ranges::copy_if(all, std::back_inserter(left),
                             [&](std::int32_t voter) { return voter != node.id && fit(voter, group); });
        return leading(group) == nullptr || !can_go_on(left, all.size() / 2 + 1, group);
      });
      if (groups_ > 0 && groups.empty()) health_.may_stop.push_back(node.id);
      if (!groups.empty()) needed_for.push_back(node.id);
    }
    if (nodes_.size() < kNodesThatSpareOne || needed_for.empty() || !health_.degraded.empty() ||
        !health_.unhealthy.empty())
      return;
    health_.degraded.push_back(
        counted("node", needed_for) +
        " cannot be stopped safely yet, because some other nodes are not voters in all Raft groups");
  }

  std::span<const NodeReport> nodes_;
  std::int32_t groups_ = 0;
  std::set<std::pair<std::int32_t, std::int32_t>> broken_;  // links, by lower and higher id
  std::set<std::int32_t> cut_off_;
  Health health_;
};

}  // namespace

std::size_t started_groups(std::span<const NodeReport> nodes) {
  std::size_t count = 0;
  for (const NodeReport& node : nodes) {
    std::size_t started = node.status == nullptr ? 0 : node.status->groups.size();
    while (started > 0 && !node.status->groups[started - 1].has_started()) --started;
    count = std::max(count, started);
  }
  return count;
}

const NodeStatus* leader_status(std::span<const NodeReport> nodes, std::size_t group) {
  const NodeStatus* leader = nullptr;
  for (const NodeReport& node : nodes) {
    if (node.status == nullptr || group >= node.status->groups.size()) continue;
    const NodeStatus::Group& own = node.status->groups[group];
    if (!own.absent && own.leader_id == node.id &&
        (leader == nullptr || own.term > leader->groups[group].term))
      leader = node.status;
  }
  return leader;
}

std::string counted(std::string_view what, std::span<const std::int32_t> numbers) {
  std::string text(what);
  if (numbers.size() != 1) text += 's';
  for (std::size_t i = 0; i < numbers.size(); ++i)
    text += (i == 0 ? " " : i + 1 == numbers.size() ? " and " : ", ") + std::to_string(numbers[i]);
  return text;
}

std::string capitalized(std::string text) {
  if (!text.empty() && text[0] >= 'a' && text[0] <= 'z') text[0] = static_cast<char>(text[0] - 'a' + 'A');
  return text;
}

std::string stops_text(const Health& health, std::size_t nodes) {
  const std::vector<std::int32_t>& may = health.may_stop;
  if (may.empty()) return "no node may be stopped now";
  if (may.size() == nodes) return "any one node may be stopped";
  return (may.size() == 1 ? "only " : "only one of ") + counted("node", may) + " may be stopped now";
}

Health evaluate_health(std::span<const NodeReport> nodes) {
  return HealthEvaluator(nodes).evaluate();
}

}  // namespace esc::client
