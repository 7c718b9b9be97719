#include "assignor.h"

#include <limits>
#include <map>
#include <set>
#include <utility>

namespace esc::coord {
namespace {

constexpr std::uint32_t kNobody = std::numeric_limits<std::uint32_t>::max();
// Limits the balancing rounds when subscriptions differ. The first rounds improve the balance most.
constexpr int kRoundsMax = 16;

struct DealtTopic {
  wire::Uuid id;
  std::vector<std::uint32_t> owners;  // member index for each partition
};

// Topics that have the same subscribers.
struct Pool {
  std::vector<std::uint32_t> readers;  // in the members' order
  std::vector<DealtTopic*> topics;
};

struct Table {
  explicit Table(const std::vector<Assignee>& members) {
    std::map<const Reading*, std::vector<std::uint32_t>> readers;
    // in member order, so that the result is independent of pointer values
    std::vector<const Reading*> readings;
    for (std::uint32_t i = 0; i < members.size(); ++i) {
      auto& of = readers[members[i].reads];
      if (of.empty()) readings.push_back(members[i].reads);
      of.push_back(i);
    }
    std::map<wire::Uuid, std::vector<std::uint32_t>> read_by;  // indexes of readings
    for (std::uint32_t i = 0; i < readings.size(); ++i) {
      for (const TopicSize& topic : *readings[i]) {
        read_by[topic.topic].push_back(i);
        const auto [at, first] = topics.try_emplace(topic.topic);
        if (!first) continue;
        at->second.id = topic.topic;
        at->second.owners.assign(static_cast<std::size_t>(topic.partitions), kNobody);
      }
    }
    std::map<std::vector<std::uint32_t>, std::vector<DealtTopic*>> alike;
    for (auto& [id, by] : read_by) alike[by].push_back(&topics[id]);
    for (auto& [by, of] : alike) {
      Pool& pool = pools.emplace_back();
      pool.topics = std::move(of);
      for (const std::uint32_t reading : by) {
        const auto& some = readers[readings[reading]];
        pool.readers.insert(pool.readers.end(), some.begin(), some.end());
      }
      std::ranges::sort(pool.readers);
    }
  }
  // Copies the assignment from the table to the members.
  void write_assignments(std::vector<Assignee>& members) const {
    for (Assignee& member : members) member.partitions.clear();
    for (const auto& [id, topic] : topics) {
      for (std::size_t i = 0; i < topic.owners.size(); ++i) {
        if (topic.owners[i] != kNobody)
          members[topic.owners[i]].partitions.push_back({id, static_cast<std::int32_t>(i)});
      }
    }
  }

  std::map<wire::Uuid, DealtTopic> topics;
  std::vector<Pool> pools;
};

void assign_range(std::vector<Assignee>& members) {
  Table table(members);
  for (const Pool& pool : table.pools) {
    for (DealtTopic* topic : pool.topics) {
      const std::size_t each = topic->owners.size() / pool.readers.size();
      std::size_t more = topic->owners.size() % pool.readers.size();
      std::size_t at = 0;
      for (auto reader = pool.readers.begin(); at < topic->owners.size(); ++reader) {
        const std::size_t end = at + each + (more > 0 ? 1 : 0);
        more -= more > 0 ? 1 : 0;
        while (at < end) topic->owners[at++] = *reader;
      }
    }
  }
  table.write_assignments(members);
}

// Assigns the partitions of one pool so that its members' loads differ by at most one.
class PoolBalancer {
 public:
  PoolBalancer(Pool& pool, std::vector<std::uint32_t>& loads) : pool_(pool), loads_(loads) {
    for (const std::uint32_t reader : pool.readers) order_.emplace(loads[reader], reader);
  }

  void deal() {
    for (DealtTopic* topic : pool_.topics) {
      for (std::uint32_t& owner : topic->owners) {
        if (owner == kNobody) give(owner, order_.begin()->second);
      }
    }
  }
  // Returns true if a partition was moved.
  bool balance() {
    if (order_.rbegin()->first < order_.begin()->first + 2) return false;
    std::map<std::uint32_t, std::vector<std::uint32_t*>> held;
    for (DealtTopic* topic : pool_.topics) {
      for (std::uint32_t& owner : topic->owners) held[owner].push_back(&owner);
    }
    std::set<std::pair<std::uint32_t, std::uint32_t>> givers;
    for (const auto& [member, partitions] : held) givers.emplace(loads_[member], member);
    bool moved = false;
    while (!givers.empty()) {
      const auto [load, giver] = *givers.rbegin();
      if (load < order_.begin()->first + 2) break;
      const std::uint32_t taker = order_.begin()->second;
      givers.erase({load, giver});
      auto& from = held[giver];
      give(*from.back(), taker);
      from.pop_back();
      if (!from.empty()) givers.emplace(loads_[giver], giver);
      moved = true;
    }
    return moved;
  }

 private:
  void give(std::uint32_t& partition, std::uint32_t taker) {
    if (partition != kNobody) change(partition, -1);
    change(taker, 1);
    partition = taker;
  }
  void change(std::uint32_t member, int by) {
    order_.erase({loads_[member], member});
    loads_[member] += static_cast<std::uint32_t>(by);
    order_.emplace(loads_[member], member);
  }

  Pool& pool_;
  std::vector<std::uint32_t>& loads_;                        // partitions per member, over all pools
  std::set<std::pair<std::uint32_t, std::uint32_t>> order_;  // (load, member) for the pool's subscribers
};

void assign_uniform(std::vector<Assignee>& members) {
  Table table(members);
  std::vector<std::uint32_t> loads(members.size(), 0);
  for (std::uint32_t i = 0; i < members.size(); ++i) {
    const Reading& reads = *members[i].reads;
    const TopicSize* read = nullptr;
    DealtTopic* topic = nullptr;
    for (const TopicPartition& kept : members[i].partitions) {
      if (topic == nullptr || topic->id != kept.topic) {
        const auto found = std::ranges::lower_bound(reads, kept.topic, {}, &TopicSize::topic);
        read = found == reads.end() || found->topic != kept.topic ? nullptr : &*found;
        topic = read == nullptr ? nullptr : &table.topics.at(kept.topic);
      }
      if (topic == nullptr || kept.index >= read->partitions) continue;
      std::uint32_t& owner = topic->owners[static_cast<std::size_t>(kept.index)];
      if (owner != kNobody) continue;
      owner = i;
      ++loads[i];
    }
  }
  for (Pool& pool : table.pools) PoolBalancer(pool, loads).deal();
  bool moved = true;
  for (int round = 0; moved && round < kRoundsMax; ++round) {
    moved = false;
    for (Pool& pool : table.pools) moved = PoolBalancer(pool, loads).balance() || moved;
  }
  table.write_assignments(members);
}

struct Assignor {
  std::string_view name;
  void (*assign)(std::vector<Assignee>&);
};
constexpr Assignor kAssignors[] = {{kDefaultAssignor, assign_uniform}, {"range", assign_range}};

}  // namespace

bool knows_assignor(std::string_view name) {
  return std::ranges::find(kAssignors, name, &Assignor::name) != std::end(kAssignors);
}

std::string assignor_names() {
  std::string names;
  for (const Assignor& each : kAssignors) names += (names.empty() ? "" : ", ") + std::string(each.name);
  return names;
}

void assign(std::string_view assignor, std::vector<Assignee>& members) {
  if (!members.empty()) std::ranges::find(kAssignors, assignor, &Assignor::name)->assign(members);
}

}  // namespace esc::coord
