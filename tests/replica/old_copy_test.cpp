// A node's data go back in time: an older copy is put back, or its machine is set back to a snapshot.
#include <map>
#include <optional>

#include "../../src/replica/members/starts.h"
#include "cluster_world.h"

namespace esc::replica::test {
namespace {

using Copy = std::map<std::string, std::vector<std::byte>>;

void copy_out(sim::FileSystem& fs, const std::string& directory, Copy& copy) {
  std::vector<io::DirectoryEntry> entries;
  ASSERT_EQ(fs.list(directory, entries), 0);
  for (const auto& entry : entries) {
    const std::string path = directory + "/" + entry.name;
    if (entry.is_directory) {
      copy_out(fs, path, copy);
      continue;
    }
    io::FileHandle file;
    ASSERT_EQ(fs.open(path, {}, file), 0);
    std::vector<std::byte> bytes(entry.bytes);
    std::uint64_t got = 0;
    ASSERT_EQ(fs.read(file.fd, 0, bytes, got), 0);
    copy[path] = std::move(bytes);
    fs.close(file.fd);
  }
}

void copy_in(sim::FileSystem& fs, const Copy& copy) {
  for (const auto& [path, bytes] : copy) {
    for (std::size_t at = path.find('/', 1); at != std::string::npos; at = path.find('/', at + 1))
      static_cast<void>(fs.make_directory(path.substr(0, at)));
    io::FileHandle file;
    ASSERT_EQ(fs.open(path, {.write = true, .create = true}, file), 0) << path;
    ASSERT_EQ(fs.write(file.fd, 0, bytes), 0);
    ASSERT_EQ(fs.sync(file.fd), 0);
    fs.close(file.fd);
    ASSERT_EQ(fs.sync_directory(path.substr(0, path.find_last_of('/'))), 0);
  }
}

class OldCopy : public ::testing::Test {
 protected:
  void SetUp() override {
    world.boot_all();
    ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
    ASSERT_NO_FATAL_FAILURE(create_partition(world));
    for (int i = 0; i < 5; ++i) append(world, 500);
    world.run_for(kSecond);
  }
  Copy copy_of(std::uint32_t id) {
    Copy copy;
    world.node(id).crash();
    copy_out(world.node(id).fs, "/data", copy);
    world.boot(id);
    EXPECT_TRUE(world.run_until([&] { return world.whole(); }));
    world.run_for(100 * kMillisecond);
    return copy;
  }
  void put_back(std::uint32_t id, const Copy& copy) {
    world.replace_disk(id);
    copy_in(world.node(id).fs, copy);
  }
  void acknowledge(int count) {
    for (int i = 0; i < count; ++i) {
      ClusterNode* const leader = world.wait_for_leader();
      ASSERT_NE(leader, nullptr);
      const auto appended = append_record(*leader, 500);
      ASSERT_TRUE(appended.has_value());
      ASSERT_TRUE(world.run_until([&] { return leader->group->commit_index() >= appended->index; }));
    }
  }
  std::vector<std::size_t> sizes(ClusterNode& node) {
    store::PartitionLog& log = node.group->find(kLogged)->log();
    std::vector<std::byte> buffer(256 * kKiB);
    store::ReadOp op;
    std::optional<Errc> outcome;
    op.offset = log.log_start_offset();
    op.buffer = buffer;
    op.context = &outcome;
    op.done = [](store::ReadOp& done, Errc code) { *static_cast<std::optional<Errc>*>(done.context) = code; };
    log.read(op);
    EXPECT_TRUE(world.run_until([&] { return outcome.has_value(); }));
    std::vector<std::size_t> found;
    wire::BatchIterator iterator(op.bytes);
    while (const auto batch = iterator.next()) found.push_back(batch->size());
    return found;
  }
  // Restarts the node and quarantines the marked data, as escd does.
  void start_anew_when_damaged(std::uint32_t id) {
    ASSERT_TRUE(world.run_until([&] { return !world.node(id).damage.empty(); }, 30 * kSecond));
    EXPECT_NE(world.node(id).damage.find("older"), std::string::npos) << world.node(id).damage;
    world.node(id).damage.clear();
    world.node(id).crash();
    world.boot(id);
  }

  ClusterWorld world{3, 4};
};

TEST_F(OldCopy, counts_for_nothing_and_is_learned_again) {
  const Copy copy = copy_of(2);
  world.node(3).crash();
  ASSERT_NO_FATAL_FAILURE(acknowledge(5));  // by 1 and 2
  const Offset end = world.leader()->group->find(kLogged)->high_watermark();
  put_back(2, copy);
  world.node(1).crash();
  world.boot(2);
  world.boot(3);
  world.run_for(20 * kSecond);
  EXPECT_EQ(world.leader(), nullptr) << "what 1 and 2 had acknowledged is on node 1 only";
  EXPECT_EQ(world.node(2).damage, "") << "as long as nobody else leads it may be needed";
  world.boot(1);
  ASSERT_NO_FATAL_FAILURE(start_anew_when_damaged(2));
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }, 30 * kSecond));
  EXPECT_EQ(world.leader()->group->find(kLogged)->high_watermark(), end);
  for (int i = 0; i < 8; ++i) append(world, 600);
  world.run_for(5 * kSecond);
  for (const auto& node : world.nodes) EXPECT_EQ(node->failure, "") << node->number;
  EXPECT_EQ(sizes(world.node(1)).size(), 18u);
  EXPECT_EQ(sizes(world.node(1)), sizes(world.node(2)));
  EXPECT_EQ(sizes(world.node(1)), sizes(world.node(3)));
}

// Nothing but the machine's disk went back: there was no other start.
TEST_F(OldCopy, is_noticed_by_the_leader_that_had_its_word) {
  ClusterNode& follower = world.node(world.leader()->number % 3 + 1);
  Copy copy;
  copy_out(follower.fs, "/data", copy);
  ASSERT_NO_FATAL_FAILURE(acknowledge(5));
  world.run_for(kSecond);
  put_back(follower.number, copy);
  world.boot(follower.number);
  ASSERT_NO_FATAL_FAILURE(start_anew_when_damaged(follower.number));
  EXPECT_TRUE(world.run_until([&] { return world.whole(); }, 30 * kSecond));
}

// A snapshot of a machine that runs: between it and now there was no other start.
class CopyOfRunning : public OldCopy {
 protected:
  // Node 3 goes away once the others have had to do with node 2 after the copy; 1 and 2 go on without it.
  void go_back(bool stands_still, Nanos since) {
    ClusterNode& copied = world.node(2);
    if (stands_still) copied.loop->pause(true);
    const sim::FileSystem::Copy copy = copied.fs.copy();
    if (stands_still) world.run_for(250 * kMillisecond);
    if (stands_still) copied.loop->pause(false);
    world.run_for(since);
    world.node(3).crash();
    ASSERT_NO_FATAL_FAILURE(acknowledge(5));
    const Offset end = world.leader()->group->find(kLogged)->high_watermark();
    world.node(1).crash();
    copied.crash();
    copied.fs.put_back(copy);
    world.boot(2);
    world.boot(3);
    world.run_for(20 * kSecond);
    EXPECT_EQ(world.leader(), nullptr) << "what 1 and 2 had acknowledged is on node 1 only";
    world.boot(1);
    ASSERT_NO_FATAL_FAILURE(start_anew_when_damaged(2));
    ASSERT_TRUE(world.run_until([&] { return world.whole(); }, 30 * kSecond));
    EXPECT_EQ(world.leader()->group->find(kLogged)->high_watermark(), end);
  }
};

TEST_F(CopyOfRunning, is_noticed_by_who_has_heard_of_the_node_a_minute_later) {
  go_back(false, 61 * kSecond);
}

TEST_F(CopyOfRunning, is_noticed_at_once_when_the_machine_stood_still_for_it) {
  world.run_for(5 * kSecond);
  go_back(true, 300 * kMillisecond);
}

// Two nodes are restored from old copies, and the evidence by which they would detect that is removed.
class OldMajority : public OldCopy {
 protected:
  void SetUp() override {
    OldCopy::SetUp();
    const Copy second = copy_of(2);
    const Copy third = copy_of(3);
    ASSERT_NO_FATAL_FAILURE(acknowledge(5));
    world.run_for(kSecond);
    world.node(1).crash();
    put_back(2, second);
    put_back(3, third);
    for (const std::uint32_t id : {2, 3}) ASSERT_EQ(world.node(id).fs.remove("/data/starts"), 0);
    world.boot(2);
    world.boot(3);
    ASSERT_NE(world.wait_for_leader(), nullptr);
    append(world, 700);
  }
};

TEST_F(OldMajority, leads_until_somebody_remembers) {
  ClusterNode& leader = *world.leader();
  world.boot(1);
  ASSERT_TRUE(world.run_until([&] { return !leader.failure.empty(); }));
  EXPECT_NE(leader.failure.find("is older than the data that node 1 has seen"), std::string::npos)
      << leader.failure;
  world.run_for(5 * kSecond);
  for (const auto& node : world.nodes)
    EXPECT_EQ(node->damage, "") << "whose data count is for the operator to say";
}

TEST_F(OldMajority, stops_when_a_node_has_more) {
  ClusterNode& leader = *world.leader();
  ASSERT_EQ(world.node(1).fs.remove("/data/starts"), 0);
  world.boot(1);
  const auto stopped = [&] { return !leader.failure.empty() ? leader.failure : world.node(1).failure; };
  ASSERT_TRUE(world.run_until([&] { return !stopped().empty(); }));
  EXPECT_NE(stopped().find("A majority of the nodes has lost acknowledged records"), std::string::npos)
      << stopped();
}

TEST_F(OldCopy, a_start_that_was_renewed_is_known_after_the_next_one) {
  for (int round = 0; round < 3; ++round) {
    world.run_for(130 * kSecond);
    for (const std::uint32_t id : {1, 2, 3}) {
      world.node(id).crash();
      world.boot(id);
      ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
    }
  }
  world.run_for(10 * kSecond);
  for (const auto& node : world.nodes) EXPECT_EQ(node->damage, "") << node->number;
}

TEST(Starts, the_file_says_what_it_was_told_and_damage_is_noticed) {
  StartsFile file{.own = {{1, 11}, {2, 22}}, .others = {{NodeId(3), raft::Incarnation(33), {4, 44}}}};
  std::vector<std::byte> bytes;
  encode_starts(file, bytes);
  const auto read = decode_starts(bytes, "starts");
  ASSERT_TRUE(read.has_value());
  EXPECT_EQ(read->own, file.own);
  EXPECT_EQ(read->others, file.others);
  for (std::size_t at = 0; at < bytes.size(); ++at) {
    std::vector<std::byte> damaged = bytes;
    damaged[at] ^= std::byte{4};
    EXPECT_FALSE(decode_starts(damaged, "starts").has_value()) << at;
  }
}

}  // namespace
}  // namespace esc::replica::test
