// Tests a start with any one file missing. If data was lost, a cluster member quarantines and resynchronizes
// the replica, and a single node reports the file to restore.
#include <gtest/gtest.h>

#include "cluster_world.h"
#include "esc/dedup/id.h"

namespace esc::replica::test {
namespace {

constexpr int kRecords = 150;

void commit_event(ClusterWorld& world, int number) {
  std::vector<std::byte> buffer(4 * kKiB);
  wire::BatchBuilder builder(buffer);
  const std::vector<std::byte> value(3000, std::byte(number));
  EXPECT_TRUE(builder.append(1'700'000'000'000 + number, {}, wire::NullableBytes(ByteView(value))));
  const ByteView batch = builder.finish();
  const dedup::Id id = dedup::make_id({1, 2}, as_bytes(std::to_string(number)));
  Index index;
  EXPECT_TRUE(world.run_until([&] {
    ClusterNode* const leader = world.leader();
    if (leader == nullptr) return false;
    const auto appended = leader->group->append_batch(
        *leader->group->find(kLogged), batch, {.ids = {&id, 1}, .limits = {.window_ms = 3600 * 1000}});
    if (appended) index = appended->index;
    return appended.has_value();
  }));
  EXPECT_TRUE(world.run_until([&] { return world.leader()->group->commit_index() >= index; }));
}

// All nodes have records in sealed segments, event ids, a log whose beginning has gone, and are quiet.
void fill_logs(ClusterWorld& world) {
  world.boot_all();
  ASSERT_NE(world.wait_for_leader(), nullptr);
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  ASSERT_NO_FATAL_FAILURE(create_partition(world, 32 * kKiB));
  for (int i = 0; i < kRecords; ++i) commit_event(world, i);
  world.run_for(2 * kSecond);
}

void list_files(sim::FileSystem& fs, const std::string& directory, std::vector<std::string>& paths) {
  std::vector<io::DirectoryEntry> entries;
  ASSERT_EQ(fs.list(directory, entries), 0);
  for (const io::DirectoryEntry& entry : entries) {
    const std::string path = directory + "/" + entry.name;
    if (entry.is_directory) {
      list_files(fs, path, paths);
    } else {
      paths.push_back(path);
    }
  }
}

[[nodiscard]] std::vector<std::string> files_of(ClusterNode& node) {
  std::vector<std::string> paths;
  list_files(node.fs, "/data", paths);
  return paths;
}

void expect_all_records(ClusterWorld& world, ClusterNode& node) {
  // What the others remember of the node is missed only when they are there.
  const auto follows = [&] { return world.whole() && node.group->leader() != NodeId(0); };
  ASSERT_TRUE(world.run_until([&] { return !node.damage.empty() || follows(); }, 30 * kSecond));
  world.run_for(kSecond);
  if (!node.damage.empty()) {
    node.crash();
    world.boot(node.number);
    ASSERT_TRUE(world.run_until([&] { return world.whole(); }, 30 * kSecond));
  }
  commit_event(world, kRecords);
  EXPECT_TRUE(world.run_until(
      [&] { return node.group->find(kLogged)->log().next_offset() == Offset(kRecords + 1); }));
  EXPECT_EQ(node.failure, "");
}

// Follower 2 or 3 loses each of its files in turn.
void lose_each(void (*prepare)(ClusterWorld& world, ClusterNode& victim)) {
  std::vector<std::string> paths;
  for (std::size_t i = 0; i == 0 || i < paths.size(); ++i) {
    ClusterWorld world(3, 11);
    ASSERT_NO_FATAL_FAILURE(fill_logs(world));
    ClusterNode& victim = world.node(world.leader()->number % 3 + 1);
    ASSERT_NO_FATAL_FAILURE(prepare(world, victim));
    victim.crash();
    if (paths.empty()) paths = files_of(victim);
    ASSERT_GE(paths.size(), 8U);
    SCOPED_TRACE(paths[i]);
    ASSERT_EQ(victim.fs.remove(paths[i]), 0);
    const Status first = victim.boot();
    if (!first) {
      EXPECT_EQ(std::exchange(victim.damage, {}), first.error().message);
      world.boot(victim.number);
    }
    ASSERT_NO_FATAL_FAILURE(expect_all_records(world, victim));
  }
}

TEST(MissingFiles, whichever_a_member_has_lost_it_has_everything_again) {
  lose_each([](ClusterWorld&, ClusterNode&) {});
}

TEST(MissingFiles, so_does_one_that_has_learned_from_a_snapshot) {
  lose_each([](ClusterWorld& world, ClusterNode& victim) {
    world.replace_disk(victim.number);
    world.boot(victim.number);
    ASSERT_TRUE(world.run_until([&] { return world.whole(); }, 30 * kSecond));
    world.run_for(2 * kSecond);
  });
}

TEST(MissingFiles, a_node_alone_names_the_file_and_starts_when_it_is_back) {
  std::vector<std::string> paths;
  int rejected = 0;
  for (std::size_t i = 0; i == 0 || i < paths.size(); ++i) {
    ClusterWorld world(1, 12);
    ASSERT_NO_FATAL_FAILURE(fill_logs(world));
    ClusterNode& node = world.node(1);
    node.crash();
    if (paths.empty()) paths = files_of(node);
    SCOPED_TRACE(paths[i]);
    ASSERT_EQ(node.fs.rename(paths[i], "/away"), 0);
    const Status status = node.boot();
    if (!status) {
      EXPECT_NE(status.error().message.find(paths[i]), std::string::npos) << status.error().message;
      EXPECT_EQ(node.damage, "");
      ASSERT_EQ(node.fs.rename("/away", paths[i]), 0);
      world.boot(1);
      ++rejected;
    }
    EXPECT_EQ(node.group->find(kLogged)->log().next_offset(), Offset(kRecords));
  }
  EXPECT_GE(rejected, 5) << "two of the log, checkpoint, event ids, the newest segment";
}

}  // namespace
}  // namespace esc::replica::test
