// Stored data that are damaged, missing, unreadable or old.
#include <cerrno>
#include <map>

#include "fixture.h"

namespace esc::failover {
namespace {

using FileContents = std::map<std::string, std::vector<std::byte>>;

// Returns all files below the directory, as a process reads them.
FileContents read_files(Host& host, const std::string& directory) {
  sim::SimFiles files(host.files());
  FileContents contents;
  const auto entries = files.list(directory);
  for (const io::DirectoryEntry& entry : entries.value()) {
    const std::string path = directory + "/" + entry.name;
    if (entry.is_directory) {
      contents.merge(read_files(host, path));
    } else {
      contents[path] = io::read_whole_file(files, path, 64 * kMiB).value();
    }
  }
  return contents;
}

// Without the temporary files of the WAL and its list of files, which every start writes again.
FileContents read_disk(Host& host) {
  FileContents contents = read_files(host, escsim::directory_of(host.number()));
  std::erase_if(contents, [](const auto& file) { return file.first.ends_with(".seg.tmp"); });
  return contents;
}

class FailoverOfData : public Failover {
 protected:
  // The partition gets sealed segment files and a checkpoint. Its first records leave the tail cache.
  void store_records() {
    produce_bytes(320 * kKiB, partition());
    cluster().run_for(100 * kMillisecond);
  }
  std::string first_segment(Host& host) {
    for (const auto& [path, bytes] : read_files(host, group_directory(host) + "/partitions")) {
      if (path.ends_with(".log")) return path;
    }
    throw std::runtime_error("the partition has no segment file");
  }
  // The file and the position of a record in the WAL that later frames declare durable. The node is killed.
  std::pair<std::string, std::uint64_t> kill_with_record_in_wal(Host& host) {
    const auto marker = static_cast<WallMs>(0x0000'0102'0304'0506);
    EXPECT_EQ(client().await(client().produce(leader(), partition(), 100, marker)).outcome, kSuccess);
    for (int later = 0; later < 3; ++later) EXPECT_EQ(produce(leader()).outcome, kSuccess);
    host.crash(sim::CrashKind::process);
    for (const auto& [path, bytes] : read_files(host, group_directory(host) + "/wal")) {
      const std::string_view text(reinterpret_cast<const char*>(bytes.data()), bytes.size());
      if (const auto at = text.find("\1\2\3\4\5\6"); at != std::string_view::npos) return {path, at};
    }
    throw std::runtime_error("the record is not in the WAL");
  }
  // Boots the node, whose files of the Raft group are damaged.
  void expect_quarantine_and_resynchronization(Host& host) {
    const std::uint32_t before = quarantined_;
    const FileContents damaged = read_files(host, group_directory(host));
    host.allow_quarantine(group());
    host.boot();
    EXPECT_LE(await_healthy(), 2 * kSecond);
    EXPECT_EQ(host.group(group())->stats().quarantined, ++quarantined_);
    const std::string moved = group_directory(host) + ".damaged-" + std::to_string(before + 1);
    const FileContents kept = read_files(host, moved);
    for (const auto& [path, bytes] : damaged)
      EXPECT_TRUE(kept.contains(moved + path.substr(group_directory(host).size()))) << path;
    for (RaftGroupId other(0); other < group(); ++other)
      EXPECT_EQ(host.group(other)->stats().quarantined, 0u);
    producer().await_acknowledgement();
    EXPECT_EQ(producer().failures().size(), 0u);
  }
  // Tries twice: the first attempt must leave nothing that lets the second one pass.
  void expect_rejected_start(Host& host, const std::vector<std::string>& named) {
    for (int attempt = 0; attempt < 2; ++attempt) {
      host.boot();
      ASSERT_FALSE(host.running());
      EXPECT_FALSE(host.wants_restart());
      for (const std::string& text : named)
        EXPECT_TRUE(host.last_failure().contains(text)) << host.last_failure();
    }
    KafkaClient newcomer(cluster());
    EXPECT_EQ(newcomer.await(newcomer.metadata(host, partition())).outcome, kNoResponse);
  }
  void expect_damage_to_prevent_start(std::uint32_t nodes) {
    start_nodes(nodes);
    producer().stop();
    Host& host = leader();
    const auto [path, position] = kill_with_record_in_wal(host);
    host.files().corrupt(path, position, 1);
    const FileContents before = read_disk(host);
    expect_rejected_start(host, {path, std::to_string(position / kBlockBytes * kBlockBytes)});
    EXPECT_TRUE(read_disk(host) == before);
    host.files().corrupt(path, position, 1);  // as a restored copy has it
    host.boot();
    await_healthy();
  }
  // The first batch of the leader cannot be served. `on_quarantine` runs when the node has restarted.
  void expect_storage_error_and_repair(Host& damaged, const std::function<void()>& on_quarantine) {
    const std::uint64_t boots = damaged.boots();
    const std::int64_t end = produce(damaged).offset;
    damaged.allow_quarantine(group());
    Host& absent = follower(0);
    absent.crash(sim::CrashKind::process);
    const Response response = fetch(damaged);
    EXPECT_EQ(response.outcome, "KAFKA_STORAGE_ERROR");
    EXPECT_EQ(response.offset, 0);
    EXPECT_EQ(fetch(damaged, end).outcome, kSuccess);
    cluster().run_for(500 * kMillisecond);
    EXPECT_EQ(damaged.boots(), boots) << "the node has left while the others could not spare it";
    absent.boot();
    const Nanos spared_at = cluster().now();
    cluster().run_until("the node restarts", [&] { return damaged.boots() > boots; });
    on_quarantine();
    await_healthy();
    EXPECT_LE(cluster().now() - spared_at, 3 * kSecond);
    EXPECT_EQ(damaged.group(group())->stats().quarantined, 1u);
    EXPECT_GT(fetch(leader()).offset, 0);
  }

 private:
  std::uint32_t quarantined_ = 0;
};
INSTANTIATE_TEST_SUITE_P(Seeds, FailoverOfData, testing::ValuesIn(kTwoSeeds));

TEST_P(FailoverOfData, a_damaged_wal_is_quarantined_at_the_start) {
  start();
  Host& host = follower(0);
  const auto [path, position] = kill_with_record_in_wal(host);
  host.files().corrupt(path, position, 1);
  expect_quarantine_and_resynchronization(host);
}

TEST_P(FailoverOfData, a_damaged_checkpoint_and_a_missing_segment_file_are_quarantined_at_the_start) {
  start();
  store_records();
  Host& host = follower(0);
  host.crash(sim::CrashKind::process);
  ASSERT_EQ(host.files().remove(first_segment(host)), 0);
  expect_quarantine_and_resynchronization(host);
  host.terminate();
  await_exit(host);
  host.files().corrupt(group_directory(host) + "/checkpoint", 40, 1);
  expect_quarantine_and_resynchronization(host);
}

TEST_P(FailoverOfData, a_node_without_its_wal_does_not_start) {
  start();
  Host& host = follower(0);
  host.terminate();
  await_exit(host);
  cluster().configure = [](const Host&, shard::ShardOptions& options) {
    options.wal_directory = "/unmounted";
  };
  expect_rejected_start(host, {"/unmounted", "wal_dir"});
  cluster().configure = {};
  host.boot();
  await_healthy();
  EXPECT_EQ(host.group(group())->stats().quarantined, 0u);
  expect_undisturbed_clients();
}

TEST_P(FailoverOfData, a_node_that_cannot_read_its_disk_does_not_start_and_changes_nothing) {
  start();
  Host& host = follower(0);
  host.terminate();
  await_exit(host);
  const FileContents before = read_disk(host);
  for (const char* const part : {"/checkpoint", "/wal", "/incarnation"}) {
    const std::string path = group_directory(host) + part;
    host.files().inject({.kind = io::DiskOp::Kind::read, .path_part = path, .os_error = EIO});
    expect_rejected_start(host, {path});
    host.files().clear_faults();
    EXPECT_TRUE(read_disk(host) == before) << path;
  }
  host.boot();
  await_healthy();
  EXPECT_EQ(host.group(group())->stats().quarantined, 0u);
  expect_undisturbed_clients();
}

TEST_P(FailoverOfData, a_damaged_batch_is_not_served_and_the_node_resynchronizes_when_it_can_be_spared) {
  start();
  producer().stop();
  store_records();
  Host& damaged = leader();
  damaged.files().corrupt(first_segment(damaged), 100, 1);
  expect_storage_error_and_repair(damaged, [] {});
}

TEST_P(FailoverOfData, an_unreadable_batch_is_not_served_and_the_node_resynchronizes_when_it_can_be_spared) {
  start();
  producer().stop();
  store_records();
  Host& damaged = leader();
  damaged.files().inject(
      {.kind = io::DiskOp::Kind::read, .path_part = first_segment(damaged), .os_error = EIO});
  expect_storage_error_and_repair(damaged, [&] { damaged.files().clear_faults(); });
}

TEST_F(FailoverOnce, a_raft_group_whose_majority_has_lost_its_data_stops_and_the_other_groups_serve) {
  start({.groups = 2});
  producer().stop();
  omit_final_read();
  Host& survivor = leader();
  const std::int64_t end = fetch(survivor).high_watermark;
  const std::array damaged = {&follower(0), &follower(1)};
  for (Host* host : damaged) host->crash(sim::CrashKind::process);
  for (Host* host : damaged) {
    host->files().corrupt(group_directory(*host) + "/incarnation", 10, 1);
    host->allow_quarantine(group());
    host->boot();
  }
  cluster().run_for(3 * kSecond);
  for (const auto& host : cluster().nodes()) {
    EXPECT_EQ(cluster().count_log(*host, "group_stopped group=1"), 1u) << host->name();
    EXPECT_EQ(produce(*host).outcome, "NOT_LEADER_OR_FOLLOWER");
    EXPECT_EQ(fetch(*host).outcome, "NOT_LEADER_OR_FOLLOWER");
    EXPECT_EQ(metadata(*host).outcome, "LEADER_NOT_AVAILABLE");
  }
  const Host* const other_leader = cluster().leader(RaftGroupId(0));
  ASSERT_NE(other_leader, nullptr);
  EXPECT_EQ(client().await(client().produce(*other_leader, partition_in(RaftGroupId(0)))).outcome, kSuccess);
  // The survivor keeps the acknowledged records for the operator's decision.
  EXPECT_EQ(survivor.group(group())->partitions().at(0)->high_watermark().value(), end);
}

TEST_P(FailoverOfData, a_single_node_with_damaged_data_does_not_start_and_names_the_place) {
  expect_damage_to_prevent_start(1);
}

TEST_P(FailoverOfData, one_of_two_nodes_with_damaged_data_does_not_start_and_names_the_place) {
  expect_damage_to_prevent_start(2);
}

// The restored node and a follower that has missed a record would be a majority without that record.
TEST_P(FailoverTwice, a_node_with_an_older_copy_of_its_data_does_not_vote_and_resynchronizes) {
  start();
  producer().stop();
  Host& complete = leader();
  Host& restored = follower(0);
  Host& behind = follower(1);
  restored.crash(sim::CrashKind::power);
  restored.copy_disk({});
  restored.boot();
  await_healthy();
  cluster().run_for(100 * kMillisecond);
  behind.crash(sim::CrashKind::process);
  ASSERT_EQ(produce(complete).outcome, kSuccess);
  complete.crash(sim::CrashKind::process);
  restored.crash(sim::CrashKind::process);
  restored.put_back_copy();
  restored.boot();
  behind.boot();
  cluster().run_for(2 * kSilentFailover);
  EXPECT_EQ(cluster().leader(group()), nullptr);
  EXPECT_GE(cluster().count_log(restored, "group_data_old"), 1u);
  complete.boot();
  cluster().run_until("the node has resynchronized",
                      [&] { return !restored.rotten() && cluster().healthy(); });
  EXPECT_EQ(restored.group(group())->stats().quarantined, 1u);
}

}  // namespace
}  // namespace esc::failover
