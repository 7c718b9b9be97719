// The coordinator alone: its answers, and what it tells the other groups, while the test plays its log.
#include "esc/txn/coordinator.h"

#include <gtest/gtest.h>
#include "state_values.h"

namespace esc::txn {
namespace {

using wire::ErrorCode;
using Kind = Message::Kind;

constexpr RaftGroupId kHome{0};
constexpr RaftGroupId kOther{1};
constexpr std::int32_t kTimeoutMs = 10'000;

class Coordinating : public ::testing::Test {
 protected:
  Coordinating() { elect(); }

  // A new leader that has what is committed, by way of a checkpoint.
  void elect() {
    std::vector<std::byte> saved;
    if (coordinator) {
      coordinator->lost_leadership();
      take();
      saved = saved_state(*coordinator);
    }
    coordinator.emplace(options, kHome, [this] { return has_ids ? std::optional(next_id++) : std::nullopt; });
    ASSERT_TRUE(coordinator->load(saved).has_value());
    pass(kMillisecond);
    coordinator->became_leader();
  }
  void take() {
    for (const Response& answer : coordinator->take_responses()) answers[answer.token] = answer;
    for (Message& message : coordinator->take_messages()) messages.push_back(std::move(message));
  }
  void commit() {
    while (const auto* proposal = coordinator->proposal()) {
      const std::vector<std::byte> command = *proposal;
      own_end = coordinator->proposed(++index);
      ASSERT_TRUE(coordinator->committed(index, now / kMillisecond, command));
    }
    take();
  }
  void pass(Nanos time) {
    now += time;
    coordinator->set_time(now, now / kMillisecond + clock_error_ms);
  }
  void tick(Nanos time) {
    pass(time);
    coordinator->tick(now / kMillisecond);
    commit();
  }
  std::uint64_t ask(Request request) {
    request.token = ++token;
    if (request.id.empty()) request.id = "id";
    if (request.connected == 0) request.connected = now;
    coordinator->request(std::move(request));
    take();
    return token;
  }
  Response call(Request request) {
    const std::uint64_t asked = ask(std::move(request));
    commit();
    EXPECT_TRUE(answers.contains(asked));
    return answers[asked];
  }
  static Request init(Owner owner = {}, std::string id = "id") {
    return {.kind = Request::Kind::init, .id = std::move(id), .owner = owner, .timeout_ms = kTimeoutMs};
  }
  static Request add(Owner owner) { return {.kind = Request::Kind::add, .owner = owner, .groups = {kOther}}; }
  static Request end(Owner owner, Verdict verdict, bool second_version = true) {
    return {.kind = Request::Kind::end, .owner = owner, .verdict = verdict, .second_version = second_version};
  }
  // Returns the coordinator's response to the Raft group, or nullopt if it sends none.
  std::optional<Message> join(Owner owner, bool second_version = true, RaftGroupId group = kOther,
                              std::string_view id = "id") {
    messages.clear();
    coordinator->receive(
        {.kind = Kind::join, .group = group, .writer = {owner, hash_of(id), second_version}});
    commit();
    return messages.empty() ? std::nullopt : std::optional(messages.back());
  }
  void confirm_ends() {
    for (Message message : std::exchange(messages, {})) {
      if (std::exchange(message.kind, Kind::confirm) == Kind::end) coordinator->receive(message);
    }
  }
  std::string_view state() { return coordinator->describe(*coordinator->state().find("id")).state; }

  Options options;
  std::optional<Coordinator> coordinator;
  std::map<std::uint64_t, Response> answers;
  std::vector<Message> messages;
  std::optional<Message> own_end;
  bool has_ids = true;
  std::int64_t next_id = 100;
  std::uint64_t token = 0;
  Index index{0};
  Nanos now = kSecond;
  WallMs clock_error_ms = 0;
};

TEST_F(Coordinating, a_decision_is_told_when_it_is_committed_and_until_it_is_confirmed) {
  const Owner owner = call(init()).owner;
  EXPECT_EQ(state(), "Empty");
  EXPECT_EQ(join(owner)->kind, Kind::joined);
  EXPECT_EQ(state(), "Ongoing");
  messages.clear();
  const std::uint64_t asked = ask(end(owner, Verdict::commit));
  EXPECT_TRUE(!answers.contains(asked) && messages.empty());
  commit();
  EXPECT_EQ(answers[asked].owner, (Owner{owner.producer, 1}));
  ASSERT_EQ(messages.size(), 1U);
  EXPECT_EQ(messages[0].verdict, Verdict::commit);
  EXPECT_EQ(state(), "PrepareCommit");
  EXPECT_FALSE(join(owner).has_value()) << "the end is the answer";
  elect();
  tick(kTxnResendInterval);
  ASSERT_FALSE(messages.empty());
  confirm_ends();
  EXPECT_EQ(state(), "CompleteCommit");
  EXPECT_EQ(join(owner)->code, ErrorCode::invalid_producer_epoch);
  tick(2 * kSecond);
  messages.clear();
  elect();
  tick(kSecond);
  EXPECT_TRUE(messages.empty()) << "the log says that it is confirmed";
}

TEST_F(Coordinating, a_decision_also_goes_to_the_child_that_a_confirmation_names) {
  constexpr RaftGroupId kChild{5};
  const Owner owner = call(init()).owner;
  (void)join(owner);
  messages.clear();
  (void)call(end(owner, Verdict::commit));
  messages.at(0).relatives = {kChild};
  confirm_ends();
  take();
  ASSERT_EQ(messages.size(), 1U);
  EXPECT_EQ(messages[0].group, kChild);
  EXPECT_EQ(messages[0].verdict, Verdict::commit);
  EXPECT_EQ(state(), "PrepareCommit");
  confirm_ends();
  EXPECT_EQ(state(), "CompleteCommit");
}

TEST_F(Coordinating, a_child_may_join_if_the_producer_has_added_its_ancestor) {
  const Owner owner = call(init()).owner;
  (void)call(add(owner));
  EXPECT_EQ(join(owner, false, RaftGroupId(5))->kind, Kind::over);
  coordinator->receive({.kind = Kind::join,
                        .group = RaftGroupId(6),
                        .writer = {owner, hash_of("id"), false},
                        .relatives = {kOther, RaftGroupId(5)}});
  commit();
  EXPECT_EQ(messages.back().kind, Kind::joined);
  EXPECT_EQ(messages.back().group, RaftGroupId(6));
}

TEST_F(Coordinating, its_own_group_may_take_the_end_right_behind_the_decision) {
  const Owner owner = call(init()).owner;
  (void)join(owner, true, kHome);
  messages.clear();
  (void)call(end(owner, Verdict::commit));
  EXPECT_TRUE(own_end && own_end->group == kHome && messages.empty());
  tick(kTxnResendInterval);
  EXPECT_EQ(messages.size(), 1U) << "it may have had no room";
}

TEST_F(Coordinating, a_repeated_end_has_the_same_answer_and_the_other_verdict_none) {
  const Owner owner = call(init()).owner;
  (void)join(owner);
  const Owner next = call(end(owner, Verdict::commit)).owner;
  elect();
  EXPECT_EQ(call(end(owner, Verdict::commit)).owner, next);
  EXPECT_EQ(call(end(owner, Verdict::abort)).code, ErrorCode::invalid_txn_state);
  EXPECT_EQ(call(end(next, Verdict::abort)).code, ErrorCode::none) << "an empty one";
  EXPECT_EQ(call(end(owner, Verdict::commit)).code, ErrorCode::producer_fenced);
  EXPECT_EQ(call(end({7, 0}, Verdict::commit)).code, ErrorCode::invalid_producer_id_mapping);
}

TEST_F(Coordinating, a_new_owner_waits_for_every_group_and_the_old_one_never_hears_its_epoch) {
  const Owner old = call(init()).owner;
  (void)join(old);
  const std::uint64_t asked = ask(init());
  tick(kMillisecond);
  EXPECT_FALSE(answers.contains(asked));
  EXPECT_EQ(messages.back().verdict, Verdict::abort);
  confirm_ends();
  tick(kMillisecond);
  EXPECT_GT(answers.at(asked).owner.epoch, old.epoch);
  EXPECT_EQ(call(end(old, Verdict::abort)).code, ErrorCode::producer_fenced);
  EXPECT_EQ(call(init(old)).code, ErrorCode::producer_fenced);
}

TEST_F(Coordinating, the_owner_gets_the_next_epoch_however_often_it_asks) {
  const Owner owner = call(init()).owner;
  const Owner next = call(init(owner)).owner;
  EXPECT_EQ(next.epoch, 1);
  EXPECT_EQ(call(init(owner)).owner, next);
}

TEST_F(Coordinating, a_timeout_counts_from_the_start_across_elections) {
  (void)join(call(init()).owner);
  for (int election = 0; election < 3; ++election) {
    tick(3 * kSecond);
    elect();
  }
  tick(900 * kMillisecond);
  EXPECT_EQ(state(), "Ongoing");
  EXPECT_EQ(coordinator->oldest_open_ms() / 1000, 9);
  tick(100 * kMillisecond);
  EXPECT_EQ(coordinator->stats().timed_out, 1U);
}

TEST_F(Coordinating, a_start_in_the_future_delays_the_timeout_only_once) {
  clock_error_ms = 86'400'000;
  pass(0);
  (void)join(call(init()).owner);
  clock_error_ms = 0;
  for (int election = 0; election < 3; ++election) {
    elect();
    tick(3 * kSecond);
  }
  EXPECT_EQ(state(), "Ongoing");
  tick(kSecond);
  EXPECT_EQ(coordinator->stats().timed_out, 1U);
}

TEST_F(Coordinating, setting_the_clock_does_not_change_a_running_timeout) {
  (void)join(call(init()).owner);
  clock_error_ms = 86'400'000;
  tick(9 * kSecond);
  EXPECT_EQ(state(), "Ongoing");
  clock_error_ms = -86'400'000;
  tick(kSecond);
  EXPECT_EQ(coordinator->stats().timed_out, 1U);
}

TEST_F(Coordinating, a_timeout_fences_the_producer) {
  const Owner owner = call(init()).owner;
  (void)call(add(owner));
  tick(kTimeoutMs * kMillisecond);
  EXPECT_EQ(call(add(owner)).code, ErrorCode::producer_fenced);
  EXPECT_EQ(call(end(owner, Verdict::commit, false)).code, ErrorCode::producer_fenced);
  EXPECT_EQ(call(end(owner, Verdict::abort, false)).code, ErrorCode::producer_fenced);
  EXPECT_EQ(call(end(owner, Verdict::commit)).code, ErrorCode::producer_fenced);
  const Response aborted = call(end(owner, Verdict::abort));
  EXPECT_EQ(aborted.code, ErrorCode::none) << "the second version returns the new epoch";
  EXPECT_EQ(join(aborted.owner)->kind, Kind::joined);
}

TEST_F(Coordinating, in_one_epoch_the_next_transaction_waits_for_the_last_end) {
  const Owner owner = call(init()).owner;
  EXPECT_EQ(join(owner, false)->code, ErrorCode::transaction_abortable) << "not added";
  (void)call(add(owner));
  EXPECT_EQ(join(owner, false)->kind, Kind::joined);
  EXPECT_EQ(call(end(owner, Verdict::commit, false)).owner, owner);
  const std::uint64_t in_vain = ask(add(owner));
  tick(kTimeout);
  EXPECT_EQ(answers.at(in_vain).code, ErrorCode::concurrent_transactions);
  const std::uint64_t asked = ask(add(owner));
  confirm_ends();
  tick(kMillisecond);
  EXPECT_EQ(answers.at(asked).code, ErrorCode::none);
}

TEST_F(Coordinating, an_end_from_an_older_connection_does_not_end_the_next_transaction) {
  const Owner owner = call(init()).owner;
  Request late = end(owner, Verdict::commit, false);
  late.connected = now;
  pass(kSecond);
  (void)call(add(owner));
  EXPECT_TRUE(call(late).hang_up);
  late.connected = now;
  elect();
  EXPECT_TRUE(call(late).hang_up) << "this leader cannot know";
  EXPECT_EQ(state(), "Ongoing");
  EXPECT_EQ(call(end(owner, Verdict::commit, false)).code, ErrorCode::none);
}

TEST_F(Coordinating, a_delayed_end_does_not_commit_a_transaction_that_a_delayed_add_has_opened) {
  for (const bool elects : {false, true}) {
    const Owner owner = call(init()).owner;
    Request late_add = add(owner);
    Request late_end = end(owner, Verdict::commit, false);
    late_add.connected = late_end.connected = now;
    pass(kSecond);
    (void)call(add(owner));
    EXPECT_EQ(call(end(owner, Verdict::abort, false)).code, ErrorCode::none);
    if (elects) elect();
    take();
    confirm_ends();
    (void)call(late_add);
    EXPECT_TRUE(call(late_end).hang_up);
    EXPECT_EQ(call(end(owner, Verdict::abort, false)).code, ErrorCode::none);
    confirm_ends();
  }
}

TEST_F(Coordinating, a_new_producer_may_use_a_connection_from_before_the_election) {
  const auto on_old_connection = [this, opened = now](Request request) {
    request.connected = opened;
    return call(std::move(request));
  };
  elect();
  const Owner owner = on_old_connection(init()).owner;
  (void)on_old_connection(add(owner));
  EXPECT_EQ(on_old_connection(end(owner, Verdict::commit, false)).code, ErrorCode::none);
}

TEST_F(Coordinating, nobody_writes_in_the_name_of_another_id) {
  const Owner owner = call(init()).owner;
  EXPECT_EQ(join(owner, true, kOther, "mine")->code, ErrorCode::invalid_producer_id_mapping);
  EXPECT_EQ(join({owner.producer, 5})->kind, Kind::over);
  EXPECT_EQ(state(), "Empty");
}

TEST_F(Coordinating, after_the_last_epoch_comes_another_producer_id) {
  Owner owner = call(init()).owner;
  while (owner.epoch < 32'766) owner = call(end(owner, Verdict::abort)).owner;
  (void)join(owner);
  has_ids = false;
  const std::uint64_t asked = ask(end(owner, Verdict::commit));
  has_ids = true;
  tick(kMillisecond);
  const Owner next = answers.at(asked).owner;
  EXPECT_EQ(next, (Owner{owner.producer + 1, 0}));
  EXPECT_EQ(messages.back().writer.owner, owner);
  EXPECT_FALSE(join(owner).has_value());
  EXPECT_EQ(call(end(owner, Verdict::commit)).owner, next);
}

TEST_F(Coordinating, a_refusal_waits_for_a_commit_and_a_deposed_leader_gives_none) {
  Request too_long = init();
  too_long.timeout_ms = options.timeout_max_ms + 1;
  EXPECT_EQ(call(too_long).code, ErrorCode::invalid_transaction_timeout);
  const std::uint64_t asked = ask(end({7, 0}, Verdict::commit));
  EXPECT_FALSE(answers.contains(asked));
  elect();
  EXPECT_EQ(answers.at(asked).code, ErrorCode::not_coordinator);
}

TEST_F(Coordinating, idle_ids_go_by_age_and_by_size_but_no_open_one) {
  options.id_expiration_ms = 5'000;
  options.state_bytes_max = 10'000;
  elect();
  (void)join(call(init()).owner);
  for (int i = 0; i < 50; ++i) (void)call(init({}, "idle-" + std::to_string(i)));
  tick(kSecond);
  EXPECT_LE(coordinator->state().bytes(), options.state_bytes_max);
  EXPECT_EQ(coordinator->state().find("idle-0"), nullptr);
  EXPECT_NE(coordinator->state().find("idle-49"), nullptr);
  tick(5 * kSecond);
  EXPECT_EQ(coordinator->state().by_use().size(), 1U);
  EXPECT_EQ(state(), "Ongoing");
}

TEST_F(Coordinating, an_idle_id_expires_only_with_permission_and_by_the_newest_options) {
  (void)call(init());
  tick(6 * kSecond);
  options.id_expiration_ms = 5'000;
  options.may_expire = [] { return false; };
  coordinator->set_options(options);
  tick(kSecond);
  EXPECT_NE(coordinator->state().find("id"), nullptr);
  options.may_expire = [] { return true; };
  coordinator->set_options(options);
  tick(kSecond);
  EXPECT_EQ(coordinator->state().find("id"), nullptr);
}

TEST_F(Coordinating, a_new_id_that_waits_for_room_counts_as_a_rejection) {
  options.state_bytes_max = 1;
  elect();
  (void)join(call(init()).owner);
  EXPECT_EQ(coordinator->take_rejections().count, 0U);
  (void)ask(init({}, "second"));
  tick(kMillisecond);
  const Coordinator::Rejections rejections = coordinator->take_rejections();
  EXPECT_EQ(rejections.count, 1U);
  EXPECT_EQ(rejections.last_id, "second");
}

TEST(TransactionalIds, bytes_that_make_no_sense_change_nothing) {
  State state;
  const std::vector<std::byte> command = encode_command({.id = "id", .owner = {1, 0}}, 3);
  for (std::size_t size = 1; size < command.size(); ++size)
    EXPECT_FALSE(state.apply(Index(1), 0, ByteView(command).first(size)));
  ASSERT_TRUE(state.apply(Index(1), 0, command));
  const std::vector<std::byte> saved = saved_state(state);
  EXPECT_FALSE(state.load(ByteView(saved).first(saved.size() - 1)).has_value());
  EXPECT_EQ(state.find(std::int64_t{1})->id, "id");
}

}  // namespace
}  // namespace esc::txn
