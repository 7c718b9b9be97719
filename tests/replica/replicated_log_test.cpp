#include "../../src/replica/log/replicated_log.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "group_world.h"

namespace esc::replica {
namespace {

// The log of a single voter, without a state machine behind it.
class ReplicatedLogTest : public testing::Test, private ReplicatedLog::Owner {
 protected:
  static constexpr std::uint64_t kRingBytes = 512 * kKiB;

  ReplicatedLogTest() {
    EXPECT_TRUE(files_.make_directories("/wal").has_value());
    context_.fail = [this](const std::string& what) {
      context_.failed = true;
      failure_ = what;
    };
    wal::RecoveryReport report;
    auto wal = wal::Log::open(
        files_, disk_, clock_, context_.options.wal, Index(0),
        [](const wal::RecoveredFrame&) { return Status(); }, report);
    EXPECT_TRUE(wal.has_value());
    log_.open(std::move(*wal));
    raft::Restored restored;
    restored.configuration.voters.push_back(context_.options.node);
    log_.start(restored);
  }
  ~ReplicatedLogTest() override { disk_.crash(sim::CrashKind::process); }

  void turn() {
    context_.now = clock_.now();
    log_.do_disk_work(clock_.now());
    log_.tick(clock_.now());
    log_.submit(clock_.now());
    if (!clock_.step()) clock_.run_for(kMillisecond);
  }
  template <class F>
  [[nodiscard]] bool turn_until(F&& reached) {
    for (int turns = 0; turns < 10'000; ++turns) {
      if (reached()) return true;
      turn();
    }
    return false;
  }
  void lead() {
    ASSERT_TRUE(turn_until([&] { return leads_ && committed_ >= Index(1); }));
  }
  std::expected<Index, Errc> append(std::string_view body) {
    return log_.append(logfmt::EntryKind::metadata, PartitionId(0), as_bytes(body));
  }

  void send(const raft::Message&) override { FAIL() << "there is nobody to talk to"; }
  void on_leadership(const raft::LeadershipChange& change) override { leads_ = change.is_leader; }
  void on_configuration(const raft::ConfigurationEntry&) override {}
  void on_commit(Index index) override {
    committed_ = index;
    log_.applied(index);
  }
  void on_transfer_ended(bool) override {}
  void on_peer_regressed(NodeId) override {}
  void on_contradiction(const raft::Contradiction&) override { FAIL() << "there is nobody to contradict"; }
  void on_snapshot_wanted(const raft::SnapshotRequest&) override {}
  void on_read_response(const raft::ReadResult&) override {}
  Index applied_through() const override { return committed_; }
  std::uint64_t pinned_frame() const override { return UINT64_MAX; }

  Prng prng_{11};
  sim::SimClock clock_;
  sim::FileSystem fs_{prng_.fork(1)};
  sim::SimDisk disk_{clock_, fs_, prng_.fork(2)};
  sim::SimFiles files_{fs_};
  sim::test::IdleNetwork network_{clock_, fs_};
  test::World listener_{12};
  std::unique_ptr<std::byte, FreeApart> memory_{
      static_cast<std::byte*>(std::aligned_alloc(kBlockBytes, kRingBytes))};
  RaftGroupContext context_{.env = {disk_, files_, network_.net(), network_.transport(), clock_, prng_},
                            .logger = {},
                            .options = test::small_options(),
                            .listener = listener_,
                            .owner = listener_};
  FrameRing ring_{ByteSpan(memory_.get(), kRingBytes), 32 * kKiB};
  TailCache tail_cache_{ring_};
  ReplicatedLog log_{context_, ring_, tail_cache_, *this};
  bool leads_ = false;
  Index committed_{0};
  std::string failure_;
};

TEST_F(ReplicatedLogTest, a_frame_is_committed_when_it_is_on_the_disk) {
  lead();
  const auto first = append("one");
  const auto second = append("two");
  ASSERT_TRUE(first && second);
  EXPECT_EQ(*second, first->next());
  EXPECT_LT(committed_, *first);
  const std::uint64_t frames = context_.stats.frames_written;
  ASSERT_TRUE(turn_until([&] { return committed_ >= *second; }));
  EXPECT_EQ(context_.stats.frames_written, frames + 1);
  EXPECT_EQ(log_.core().durable_index(), *second);
}

TEST_F(ReplicatedLogTest, what_was_not_proposed_can_be_given_up) {
  lead();
  const auto index = append("never");
  ASSERT_TRUE(index);
  log_.drop_open();
  EXPECT_FALSE(ring_.holds(*index));
  const auto next = append("instead");
  ASSERT_TRUE(next);
  EXPECT_EQ(*next, *index);
  EXPECT_TRUE(turn_until([&] { return committed_ >= *next; }));
}

TEST_F(ReplicatedLogTest, a_full_ring_refuses_until_entries_are_settled) {
  lead();
  const std::string body(10'000, 'x');
  std::expected<Index, Errc> last = Index(0);
  for (std::expected<Index, Errc> index = append(body); index; index = append(body)) last = index;
  EXPECT_EQ(append(body).error(), Errc::busy);
  ASSERT_TRUE(turn_until([&] { return committed_ >= *last; }));
  EXPECT_EQ(append(body).error(), Errc::busy);
  for (std::uint64_t at = ring_.entry_front(); at < ring_.entry_back(); ++at) ring_.settle(at);
  EXPECT_TRUE(append(body).has_value());
}

TEST_F(ReplicatedLogTest, a_failed_write_is_told_and_commits_nothing) {
  lead();
  context_.options.fail_frame_after = 1;
  const auto index = append("lost");
  ASSERT_TRUE(index);
  ASSERT_TRUE(turn_until([&] { return context_.failed; }));
  EXPECT_NE(failure_.find("writing the write-ahead log in /wal failed"), std::string::npos) << failure_;
  EXPECT_LT(committed_, *index);
}

}  // namespace
}  // namespace esc::replica
