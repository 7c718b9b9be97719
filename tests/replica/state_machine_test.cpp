// A replica drives state machines of which it knows only the entry kind and the checkpoint table.
#include <array>

#include "../../src/replica/log/state_format.h"
#include "cluster_world.h"

namespace esc::replica::test {
namespace {

constexpr auto kNewTable = static_cast<StateTable>(40);

// Concatenates its commands. It also notes the leadership changes between them.
struct TextMachine final : StateMachine, TransactionalState {
  explicit TextMachine(StateTable section) : StateMachine(logfmt::EntryKind::coordinator, section) {}

  bool apply(Index index, WallMs, ByteView command) override {
    if (!knows_commands) return false;
    if (index <= applied) return true;
    applied = index;
    text += as_text(command);
    events += as_text(command);
    return true;
  }
  void save(std::vector<std::byte>& out) const {
    ByteWriter writer(out);
    writer.number(applied.value());
    writer.text(text);
  }
  void begin_saving(StateRecords& out, bool) override {
    out.put(table(), {}, [this](std::vector<std::byte>& value) { save(value); });
  }
  Status load(ByteView state) override {
    ByteReader reader(state);
    applied = Index(reader.number<std::uint64_t>());
    text = reader.text();
    return {};
  }
  void leadership_gained(CommandLog& given) override {
    log = &given;
    events += '[';
  }
  void leadership_lost() override {
    log = nullptr;
    events += ']';
  }
  [[nodiscard]] bool has_waiting_commands() const override { return waiting; }
  void end_transaction(Index, WallMs, std::int64_t, bool committed) override {
    events += committed ? '+' : '-';
  }

  bool knows_commands = true;
  bool waiting = false;
  CommandLog* log = nullptr;
  Index applied;
  std::string text;
  std::string events;
};

class StateMachines : public testing::Test {
 protected:
  void start(StateTable table) {
    table_ = table;
    for (const auto& node : world_.nodes) {
      install_machine(*node);
      world_.boot(node->number);
    }
    ASSERT_TRUE(world_.run_until([&] { return world_.whole(); }));
    ASSERT_TRUE(world_.run_until([&] { return follower().group->level() == kFeatureLevelMin; }));
    ASSERT_NO_FATAL_FAILURE(create_partition(world_));
  }
  // Gives the node an empty state machine, as a restart does.
  TextMachine& install_machine(ClusterNode& node) {
    TextMachine& machine = machines_[node.number - 1].emplace(table_);
    node.state = {.machines = {&machine}, .transactional = &machine};
    return machine;
  }
  TextMachine& machine_of(const ClusterNode& node) { return *machines_[node.number - 1]; }
  ClusterNode& follower() { return world_.node(world_.leader()->number % 3 + 1); }
  void propose(const ClusterNode& leader, std::string_view command) {
    ASSERT_NE(machine_of(leader).log, nullptr);
    ASSERT_TRUE(machine_of(leader).log->append_command(logfmt::EntryKind::coordinator, PartitionId(0),
                                                       as_bytes(command)));
  }
  // Appends so many records that only checkpoints have the earlier commands.
  void outgrow_the_logs() {
    for (int i = 0; i < 300; ++i) {
      append(world_, 2000);
      if (i % 100 == 99) world_.run_for(2 * kSecond);
    }
  }
  void expect_state_survives(StateTable table) {
    ASSERT_NO_FATAL_FAILURE(start(table));
    propose(*world_.leader(), "old ");
    outgrow_the_logs();
    ClusterNode& node = follower();
    std::string expected = "old ";
    for (const bool new_disk : {false, true}) {
      new_disk ? world_.replace_disk(node.number) : node.crash();
      const TextMachine& machine = install_machine(node);
      world_.boot(node.number);
      propose(*world_.leader(), "new ");
      expected += "new ";
      EXPECT_TRUE(world_.run_until([&] { return machine.text == expected; }, 60 * kSecond)) << machine.text;
      EXPECT_FALSE(machine.events.contains("old")) << "the command was replayed, and not loaded";
    }
  }

  StateTable table_ = kNewTable;
  std::array<std::optional<TextMachine>, 3> machines_;
  ClusterWorld world_{3, 5};
};

TEST_F(StateMachines, a_new_table_survives_a_restart_and_a_snapshot) {
  expect_state_survives(kNewTable);
}

TEST_F(StateMachines, an_unknown_table_stops_the_start_and_is_not_treated_as_damage) {
  ASSERT_NO_FATAL_FAILURE(start(kNewTable));
  propose(*world_.leader(), "a");
  outgrow_the_logs();
  ClusterNode& node = follower();
  node.crash();
  node.state = {};
  const Status status = node.boot();
  ASSERT_FALSE(status.has_value());
  EXPECT_EQ(status.error().code, Errc::unsupported);
  EXPECT_TRUE(status.error().message.contains("state table 40")) << status.error().message;
  EXPECT_EQ(node.damage, "");
  const TextMachine& machine = install_machine(node);
  world_.boot(node.number);
  EXPECT_EQ(machine.text, "a");
}

TEST_F(StateMachines, an_unknown_command_stops_the_replica_at_each_start) {
  ASSERT_NO_FATAL_FAILURE(start(StateTable::consumer_groups));
  ClusterNode& node = follower();
  machine_of(node).knows_commands = false;
  propose(*world_.leader(), "a");
  ASSERT_TRUE(world_.run_until([&] { return node.failure.contains("start the newer release"); }));
  ASSERT_EQ(world_.commit_one(*world_.leader()), Errc::ok);
  node.crash();
  install_machine(node).knows_commands = false;
  EXPECT_TRUE(!node.boot() || world_.run_until([&] { return !node.failure.empty(); }));
  if (node.running()) node.crash();
  const TextMachine& machine = install_machine(node);
  world_.boot(node.number);
  const Index end = world_.leader()->group->commit_index();
  EXPECT_TRUE(world_.run_until([&] { return node.group->commit_index() >= end; }));
  EXPECT_EQ(machine.text, "a") << "nothing was skipped";
}

TEST_F(StateMachines, leadership_starts_after_earlier_commands_and_ends_before_later_ones) {
  ASSERT_NO_FATAL_FAILURE(start(kNewTable));
  const ClusterNode& old = *world_.leader();
  propose(old, "a");
  ASSERT_TRUE(world_.run_until([&] { return machine_of(old).text == "a"; }));
  world_.cut_off(old);
  propose(old, "lost");
  ASSERT_TRUE(world_.run_until([&] { return world_.leader() != nullptr && !old.leading(); }));
  const ClusterNode& next = *world_.leader();
  propose(next, "b");
  world_.network.unblock_all();
  ASSERT_TRUE(world_.run_until([&] { return machine_of(old).text == "ab"; }));
  EXPECT_EQ(machine_of(old).events, "[a]b");
  EXPECT_EQ(machine_of(next).events, "a[b");
}

TEST_F(StateMachines, a_transaction_ends_only_after_the_waiting_commands) {
  ASSERT_NO_FATAL_FAILURE(start(kNewTable));
  const ClusterNode& leader = *world_.leader();
  Participant& participant = leader.group->participant();
  const txn::Writer writer{{.producer = 1, .epoch = 0}, txn::hash_of("id")};
  const txn::Message end{
      .kind = txn::Message::Kind::end, .writer = writer, .number = 1, .verdict = txn::Verdict::commit};
  ASSERT_TRUE(participant.enter(writer).has_value());
  machine_of(leader).waiting = true;
  participant.receive(end);
  propose(leader, "staged");
  machine_of(leader).waiting = false;
  participant.receive(end);
  world_.run_for(kSecond);
  EXPECT_EQ(machine_of(follower()).events, "staged+");
}

}  // namespace
}  // namespace esc::replica::test
