// A checkpoint appends what has changed to a state file, in bounded steps.
#include <set>

#include "../../src/replica/log/state_format.h"
#include "cluster_world.h"
#include "group_world.h"
#include "producer_bytes.h"

namespace esc::replica::test {
namespace {

using SavedProducers = std::vector<std::vector<std::byte>>;  // by partition
constexpr std::uint32_t kTablePartitions = 3;

SavedProducers producers_in(const ProducerTable& table) {
  SavedProducers saved(kTablePartitions);
  for (std::uint32_t id = 0; id < kTablePartitions; ++id) saved[id] = producer_bytes(table, PartitionId(id));
  return saved;
}

SavedProducers producers_in(StateRecords records, std::uint64_t oldest) {
  for (std::uint32_t id = 0; id < kTablePartitions; ++id) {
    CheckpointPartition partition;
    partition.identity.id = PartitionId(id);
    records.put(StateTable::partitions, state_key(PartitionId(id)),
                [&](std::vector<std::byte>& out) { encode_partition_value(partition, out); });
  }
  Checkpoint checkpoint;
  checkpoint.state = {.oldest_producer = oldest, .tail = records.bytes()};
  EXPECT_TRUE(expand_state(checkpoint, {}, "test").has_value());
  ProducerTable table(1024);
  for (const CheckpointPartition& partition : checkpoint.partitions) {
    for (ByteReader reader(partition.memory); !reader.at_end();) {
      EXPECT_EQ(reader.number<std::uint8_t>(), std::to_underlying(Section::producers));
      EXPECT_TRUE(table.load(partition.identity.id, reader.blob()));
    }
  }
  table.finish_load();
  return producers_in(table);
}

TEST(StateRecords, rebuild_the_producers_as_they_were_although_the_table_changes_and_evicts) {
  Prng prng(1);
  ProducerTable table(40);
  StateRecords records;
  std::uint64_t index = 0;
  const auto apply_some = [&](std::uint64_t most) {
    for (std::uint64_t i = prng.below(most); i > 0; --i) {
      ProducerBatch next;
      next.key = {PartitionId(static_cast<std::uint32_t>(prng.below(kTablePartitions))),
                  static_cast<std::int64_t>(prng.below(20))};
      next.epoch = 0;
      next.batch.index = Index(++index);
      table.apply(next);
    }
  };
  for (int round = 0; round < 200; ++round) {
    apply_some(30);
    const bool everything = round % 10 == 0;
    if (everything) records.bytes().clear();
    const SavedProducers expected = producers_in(table);
    const std::uint64_t oldest = table.oldest_serial();
    table.begin_saving(records, everything);
    do {
      apply_some(5);
      records.set_budget(200);
    } while (!table.save_some());
    ASSERT_EQ(producers_in(records, oldest), expected) << "round " << round;
  }
  EXPECT_GT(table.evicted(), 0U);
}

std::expected<Appended, Errc> append_sequenced(RaftGroup& group, PartitionId id, std::int64_t producer,
                                               std::int32_t sequence, const txn::Writer* writer = nullptr) {
  std::array<std::byte, 128> buffer{};
  wire::BatchBuilder builder(buffer, {.producer_id = producer,
                                      .producer_epoch = 0,
                                      .base_sequence = sequence,
                                      .transactional = writer != nullptr});
  EXPECT_TRUE(builder.append(1, {}, wire::NullableBytes(as_bytes("x"))));
  return group.append_batch(*group.find(id), builder.finish(), {}, {}, writer);
}

// A group of one node at level 4, with idempotent producers and aborted transactions.
class SavedGroup : public World {
 public:
  explicit SavedGroup(std::uint64_t seed, std::uint64_t step_bytes = 512) : World(seed) {
    options.checkpoint_step_bytes = step_bytes;
    partition_segment_bytes = 4 * kKiB;
    open_and_lead();
    group->raise_level(kFeatureLevelMax);
    EXPECT_TRUE(turn_until([&] { return group->level() == kFeatureLevelMax; }));
    for (std::uint32_t id = 1; id <= 4; ++id) create(PartitionId(id));
  }

  void produce(PartitionId id, std::int64_t producer, const txn::Writer* writer = nullptr) {
    std::int32_t sequence = 0;
    for (const ProducerInfo& known : group->producers_of(*group->find(id)))
      if (known.id == producer) sequence = known.last_sequence + 1;
    ASSERT_TRUE(
        turn_until([&] { return append_sequenced(*group, id, producer, sequence, writer).has_value(); }));
    ASSERT_TRUE(
        turn_until([&] { return group->find(id)->high_watermark() == group->find(id)->next_offset(); }));
  }
  void abort_in(PartitionId id) {
    const txn::Writer writer{.owner = {++transactions_, 0}, .id = {}};
    ASSERT_TRUE(turn_until([&] { return group->participant().enter(writer).has_value(); }));
    produce(id, writer.owner.producer, &writer);
    group->participant().receive({.kind = txn::Message::Kind::end,
                                  .group = {},
                                  .writer = writer,
                                  .number = static_cast<std::uint64_t>(transactions_),
                                  .verdict = txn::Verdict::abort});
  }
  void checkpoint() {
    turn_for(3 * kSecond);
    ASSERT_TRUE(failures.empty()) << failures.front();
  }
  [[nodiscard]] std::vector<io::DirectoryEntry> files_named(std::string_view prefix) {
    std::vector<io::DirectoryEntry> entries = files.list("/data").value();
    std::erase_if(entries, [&](const auto& entry) {
      return !entry.name.starts_with(prefix) || entry.name.ends_with(".new");
    });
    return entries;
  }
  // The records in the partition say what it must remember.
  void check_memory(Partition& partition) {
    std::map<std::int64_t, std::int32_t> sequences;
    std::vector<Offset> markers;
    for (Offset at(0); at < partition.high_watermark();) {
      const Bytes bytes = read(partition, at);
      ASSERT_FALSE(bytes.empty());
      for (ByteView rest = bytes; const auto batch = wire::BatchView::parse(rest);) {
        if (batch->control()) {
          markers.emplace_back(batch->base_offset());
        } else {
          sequences[batch->producer_id()] = batch->base_sequence();
        }
        at = Offset(batch->next_offset());
        rest = rest.subspan(batch->size());
      }
    }
    std::map<std::int64_t, std::int32_t> remembered;
    for (const ProducerInfo& known : group->producers_of(partition))
      remembered[known.id] = known.last_sequence;
    EXPECT_EQ(remembered, sequences);
    EXPECT_TRUE(std::ranges::equal(partition.memory().transactions.aborted, markers, {},
                                   &AbortedTransaction::marker));
  }
  void check_memories() {
    turn_for(50 * kMillisecond);
    for (std::uint32_t id = 1; id < 100; ++id)
      if (Partition* const partition = group->find(PartitionId(id))) check_memory(*partition);
  }
  void fill() {
    for (std::uint32_t i = 0; i < 200; ++i) {
      produce(PartitionId(1 + i % 4), i);
      abort_in(PartitionId(1 + i % 4));
    }
    checkpoint();
  }

 private:
  std::int64_t transactions_ = 1000;
};

TEST(StateSaver, the_state_after_a_power_cut_at_any_moment_is_that_of_the_records) {
  SavedGroup world(1);
  std::vector<PartitionId> live{PartitionId(1), PartitionId(2), PartitionId(3), PartitionId(4)};
  for (std::uint32_t cut = 0; cut < 30; ++cut) {
    for (std::uint64_t i = world.prng.between(5, 60); i > 0; --i) {
      const PartitionId id = live[world.prng.below(live.size())];
      world.produce(id, static_cast<std::int64_t>(world.prng.below(30)));
      if (world.prng.chance(1, 3)) world.abort_in(id);
      if (world.prng.chance(1, 10)) world.turn_for(100 * kMillisecond);
    }
    if (cut % 4 == 3) {
      ASSERT_EQ(world.propose_delete(live.front()), Errc::ok);
      world.create(live.front() = PartitionId(5 + cut));
      std::ranges::rotate(live, live.begin() + 1);
      world.turn_for(static_cast<Nanos>(world.prng.below(2000)) * kMillisecond);
    }
    for (std::uint64_t i = world.prng.below(100); i > 0; --i) world.turn();
    world.close(sim::CrashKind::power);
    world.fs.crash(sim::CrashKind::power);
    ASSERT_NO_FATAL_FAILURE(world.open_and_lead());
    EXPECT_LE(world.files_named(kStateFilePrefix).size(), 1U);
    for (const auto& [id, model] : world.models) EXPECT_EQ(world.group->find(id) == nullptr, model.deleted);
    world.check_memories();
    ASSERT_FALSE(HasFailure()) << "power cut " << cut;
  }
}

TEST(StateSaver, a_small_change_writes_little_however_large_the_state_is) {
  SavedGroup world(2);
  world.fill();
  world.close(sim::CrashKind::process);
  world.open_and_lead();
  world.checkpoint();
  const io::DirectoryEntry before = world.files_named(kStateFilePrefix).at(0);
  EXPECT_GT(before.bytes, 30 * kKiB);
  world.produce(PartitionId(1), 0);
  world.abort_in(PartitionId(2));
  world.checkpoint();
  const io::DirectoryEntry after = world.files_named(kStateFilePrefix).at(0);
  EXPECT_EQ(after.name, before.name);
  EXPECT_LT(after.bytes - before.bytes + world.files_named("checkpoint").at(0).bytes, before.bytes / 20);
}

TEST(StateSaver, the_state_file_is_rewritten_when_it_has_doubled) {
  SavedGroup world(3);
  std::set<std::string> names;
  for (int round = 0; round < 30; ++round) {
    for (std::int64_t producer = 0; producer < 10; ++producer) world.produce(PartitionId(1), producer);
    world.checkpoint();
    const auto files = world.files_named(kStateFilePrefix);
    ASSERT_EQ(files.size(), 1U);
    EXPECT_LT(files[0].bytes, 12 * kKiB);
    names.insert(files[0].name);
  }
  EXPECT_GT(names.size(), 3U);
}

TEST(StateSaver, a_damaged_or_missing_state_file_stops_the_start_and_is_named) {
  SavedGroup world(4);
  world.fill();
  world.close(sim::CrashKind::process);
  const std::string path = "/data/" + world.files_named(kStateFilePrefix).at(0).name;
  const auto expect_refusal = [&] {
    const Status status = world.open();
    ASSERT_FALSE(status.has_value());
    EXPECT_EQ(status.error().code, Errc::corruption);
    EXPECT_TRUE(status.error().message.contains(path)) << status.error().message;
  };
  world.fs.corrupt(path, 100, 1);
  expect_refusal();
  ASSERT_TRUE(world.files.remove(path).has_value());
  expect_refusal();
}

TEST(StateSaver, deleting_a_partition_frees_a_full_disk_although_all_state_has_changed) {
  SavedGroup world(5, 32 * kKiB);
  world.create(PartitionId(9));
  for (int i = 0; i < 40; ++i) world.append_eventually(PartitionId(9), 1, 10 * kKiB);
  const auto touch_all = [&](std::int32_t sequence) {
    for (std::int64_t producer = 0; producer < 1000; ++producer) {
      ASSERT_TRUE(world.turn_until(
          [&] { return append_sequenced(*world.group, PartitionId(1), producer, sequence).has_value(); }));
    }
  };
  for (std::int32_t sequence = 0; sequence < 5; ++sequence) touch_all(sequence);
  world.checkpoint();
  touch_all(5);
  world.fs.set_capacity(world.fs.used_bytes());
  world.checkpoint();
  ASSERT_TRUE(world.turn_until([&] { return world.propose_delete(PartitionId(9)) == Errc::ok; }));
  const std::uint64_t full = world.fs.used_bytes();
  EXPECT_TRUE(world.turn_until([&] { return world.fs.used_bytes() < full - 200 * kKiB; }));
  world.fs.set_capacity(UINT64_MAX);
  world.close(sim::CrashKind::process);
  ASSERT_NO_FATAL_FAILURE(world.open_and_lead());
  world.check_memories();
}

TEST(StateSaver, a_snapshot_carries_the_state_file_and_the_leader_replaces_a_damaged_one) {
  ClusterWorld world(3, 6);
  for (const auto& node : world.nodes) node->options.checkpoint_step_bytes = 512;
  world.boot_all();
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  world.leader()->group->raise_level(kFeatureLevelMax);
  ASSERT_NO_FATAL_FAILURE(create_partition(world));
  ClusterNode& away = world.node(world.leader()->number % 3 + 1);
  world.replace_disk(away.number);
  for (std::int64_t producer = 0; producer < 300; ++producer) {
    ASSERT_TRUE(world.run_until([&] {
      return append_record(*world.leader(), 2000,
                           {.producer_id = producer, .producer_epoch = 0, .base_sequence = 0})
          .has_value();
    }));
    if (producer % 100 == 99) world.run_for(3 * kSecond);
  }
  int damaged = 0;
  const auto entries = world.leader()->files->list("/data").value();
  for (const io::DirectoryEntry& entry : entries) {
    if (!entry.name.starts_with(kStateFilePrefix)) continue;
    world.leader()->fs.corrupt("/data/" + entry.name, 100, 1);
    ++damaged;
  }
  ASSERT_EQ(damaged, 1);
  for (int life = 0; life < 2; ++life) {
    world.boot(away.number);
    ASSERT_TRUE(world.run_until([&] { return world.whole(); }, 60 * kSecond));
    EXPECT_GT(away.group->core().log().snapshot_index(), Index(100));
    EXPECT_EQ(away.group->level(), kFeatureLevelMax);
    EXPECT_EQ(away.group->producers(), 300U);
    away.crash();
  }
}

TEST(TransactionLimits, count_open_transactions_and_name_the_oldest_one) {
  SavedGroup world(1);
  Participant& participant = world.group->participant();
  for (const std::int64_t producer : {7, 5})
    ASSERT_TRUE(
        world.turn_until([&] { return participant.enter({.owner = {producer, 0}, .id = {}}).has_value(); }));
  world.abort_in(PartitionId(1));
  world.checkpoint();
  const auto [open, event_ids] = participant.take_uses();
  EXPECT_EQ(std::pair(open.used, open.maximum), std::pair(std::uint64_t{2}, std::uint64_t{100'000}));
  EXPECT_EQ(event_ids.maximum, 2'000'000u);
  EXPECT_EQ(participant.largest_open(), 7);
}

}  // namespace
}  // namespace esc::replica::test
