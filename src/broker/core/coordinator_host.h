// Runs a pure coordinator, such as coord::Coordinator, as a state machine of one Raft group. The host gives
// the coordinator the time, the committed commands and the leadership changes, and appends its proposals.
//
//   request -> call to the Raft group's core -> coordinator -> Raft log -> commit
//           -> response -> the call returns to the request's core
//
// Threading: the Raft group's core.
#pragma once

#include <cstdint>
#include <type_traits>
#include <utility>

#include "esc/broker/core_context.h"
#include "esc/replica/state_machine.h"

namespace esc::broker {

template <class Coordinator>
class CoordinatorHost : public replica::StateMachine {
 public:
  using Options = std::remove_cvref_t<decltype(std::declval<Coordinator>().options())>;
  using MakeOptions = Options (*)(const CoreContext&);

  // `rest` are the coordinator's constructor arguments after its options.
  template <class... Rest>
  CoordinatorHost(CoreContext& context, logfmt::EntryKind kind, StateTable table, MakeOptions make_options,
                  const Rest&... rest)
      : StateMachine(kind, table),
        context_(context),
        make_options_(make_options),
        coordinator_(make_options(context), rest...) {}

  // On a follower, the coordinator has only the committed state.
  [[nodiscard]] Coordinator& coordinator() { return coordinator_; }
  [[nodiscard]] const Coordinator& coordinator() const { return coordinator_; }

  // Passes any leadership change, new settings and the current time to the coordinator. Returns true if it
  // may serve requests.
  bool refresh() {
    if (std::exchange(settings_version_, context_.settings_version()) != context_.settings_version())
      coordinator_.set_options(make_options_(context_));
    if (role_ == Role::deposed || (role_ == Role::leader && context_.shutting_down())) {
      role_ = Role::follower;
      coordinator_.lost_leadership();
    }
    if (log_ == nullptr || context_.shutting_down()) return false;
    coordinator_.set_time(context_.env().clock.now(), context_.router().time());
    if (std::exchange(role_, Role::leader) == Role::follower) coordinator_.became_leader();
    return true;
  }

  // Appends the coordinator's commands while the Raft log has space, and returns their number.
  // `proposed(index)` must report each one to the coordinator. A coordinator whose commands can be too large
  // has rejected().
  std::uint32_t append_proposals(const auto& proposed) {
    std::uint32_t count = 0;
    for (; role_ == Role::leader && coordinator_.proposal() != nullptr; ++count) {
      const auto index = log_->append_command(kind(), PartitionId(0), *coordinator_.proposal());
      if (index) {
        proposed(*index);
      } else if (index.error() != Errc::too_large || !reject_proposal()) {
        break;
      }
    }
    return count;
  }

  // --- replica::StateMachine ---

  [[nodiscard]] bool apply(Index index, WallMs timestamp, ByteView command) override {
    // One message can both depose this leader and commit another leader's entries at the same indexes.
    if (role_ != Role::follower &&
        context_.options().injected_bug != InjectedBug::deposed_coordinator_responds)
      refresh();
    return coordinator_.committed(index, timestamp, command);
  }
  void begin_saving(StateRecords& out, bool everything) override {
    coordinator_.begin_saving(out, everything);
  }
  [[nodiscard]] bool save_some() override { return coordinator_.save_some(); }
  [[nodiscard]] Status load(ByteView state) override { return coordinator_.load(state); }
  void leadership_gained(replica::CommandLog& log) override { log_ = &log; }
  // The coordinator may be running, so it learns of the loss in the next refresh().
  void leadership_lost() override {
    log_ = nullptr;
    if (role_ == Role::leader) role_ = Role::deposed;
  }

 private:
  // The role that the coordinator has. A deposed coordinator still acts as the leader.
  enum class Role : std::uint8_t { follower, leader, deposed };

  bool reject_proposal() {
    constexpr bool kCanReject = requires { coordinator_.rejected(); };
    if constexpr (kCanReject) coordinator_.rejected();
    return kCanReject;
  }

  CoreContext& context_;
  const MakeOptions make_options_;
  std::uint64_t settings_version_ = 0;
  Coordinator coordinator_;
  replica::CommandLog* log_ = nullptr;  // set while the replica leads
  Role role_ = Role::follower;
};

}  // namespace esc::broker
