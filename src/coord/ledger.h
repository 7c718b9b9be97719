// The data that all parts of the group coordinator share: the replicated state, the active groups with their
// timers, the uncommitted proposals and the responses. This class knows neither group protocol.
//
// Threading: one core.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/coord/options.h"
#include "esc/coord/proposal_queue.h"
#include "esc/coord/requests.h"

namespace esc::coord {

// The Raft leader's working copy of a group that has members, joins or uncommitted proposals. Other groups
// exist only in State.
struct ActiveGroup {
  enum class Type : std::uint8_t { classic, consumer };

  ActiveGroup(Type its_type, std::string_view name) : type(its_type), id(name) {}
  virtual ~ActiveGroup() = default;
  ActiveGroup(const ActiveGroup&) = delete;
  ActiveGroup& operator=(const ActiveGroup&) = delete;

  [[nodiscard]] virtual GroupSummary summary() const = 0;
  [[nodiscard]] virtual ConsumerGroupView view() const = 0;
  [[nodiscard]] virtual std::size_t member_count() const = 0;
  // Returns the earliest timeout of the group and its members, or kNever.
  [[nodiscard]] virtual Nanos earliest_deadline() const = 0;
  // Returns an error if the request has an instance id that is unknown or belongs to another member.
  [[nodiscard]] wire::ErrorCode check_instance(std::string_view member,
                                               const std::optional<std::string_view>& instance) const;

  const Type type;
  const std::string id;
  std::map<std::string, std::string, std::less<>> instances;  // instance id -> member id
  // The time of the next check of the group's timeouts. It is never later than the earliest of them.
  Nanos due = kNever;
  std::uint32_t in_flight = 0;  // number of uncommitted proposals
};

// Returns null if `group` is null or has another type.
template <class Group>
[[nodiscard]] Group* group_as(ActiveGroup* group) {
  return group != nullptr && group->type == Group::kType ? static_cast<Group*>(group) : nullptr;
}

// The action to run when a command is committed.
struct Completion {
  enum class Kind : std::uint8_t { nothing, code, generation, static_join, consumers };
  Kind kind = Kind::nothing;
  Token token = 0;
  std::string group;
  std::int32_t generation = 0;
  std::string member;           // static_join: the member's new id
  std::string leader;           // static_join: the group leader before the member was replaced
  bool skip_supported = false;  // static_join: the client supports skip_assignment (KIP-814)
  std::uint32_t offsets = 0;
  bool counted = false;               // included in the group's in_flight count
  std::vector<Response> responses{};  // see Ledger::respond_after_commit()
};

class Ledger {
 public:
  using ActiveGroups = std::map<std::string, std::unique_ptr<ActiveGroup>, std::less<>>;

  Ledger(Options options, const Topics& topics) : options_(std::move(options)), topics_(topics) {}

  [[nodiscard]] const Options& options() const { return options_; }
  void set_options(const Options& options) { options_ = options; }
  [[nodiscard]] const Topics& topics() const { return topics_; }
  [[nodiscard]] State& state() { return state_; }
  [[nodiscard]] CoordinatorStats& stats() { return stats_; }
  [[nodiscard]] LimitRejections& rejections() { return rejections_; }

  // --- Active groups ---

  [[nodiscard]] const ActiveGroups& active_groups() const { return active_; }
  [[nodiscard]] ActiveGroup* active(std::string_view id) const;
  // Creates a group. If it replaces a group with the same id, it inherits that group's uncommitted proposals.
  template <class Group>
  Group& activate(std::string_view id, const auto&... arguments) {
    return static_cast<Group&>(insert(std::make_unique<Group>(id, arguments...)));
  }
  // Destroys the group.
  void deactivate(ActiveGroup& group);
  // Returns true, and counts a rejection, if a limit prevents creating another group.
  [[nodiscard]] bool rejects_new_group(std::string_view id);

  // --- Timers ---

  void set_time(Nanos now) { now_ = now; }
  [[nodiscard]] Nanos now() const { return now_; }
  [[nodiscard]] Nanos deadline_in(std::int32_t timeout_ms) const {
    return now_ + Nanos{timeout_ms} * kMillisecond;
  }
  // Schedules a check of the group no later than `deadline`. A deadline that has passed is checked when the
  // time next advances, so that a timeout of 0 cannot repeat forever.
  void arm(ActiveGroup& group, Nanos deadline);
  // Returns a group whose check is due and cancels its timer, or returns null. After the check, the caller
  // must arm the earliest deadline.
  [[nodiscard]] ActiveGroup* take_due();
  [[nodiscard]] Nanos next_deadline() const { return due_.empty() ? kNever : due_.begin()->first; }

  // --- Proposals and responses ---

  // Queues the command. An active group stays active until its commands are committed.
  void propose(std::vector<std::byte> command, Completion completion);
  [[nodiscard]] ProposalQueue<Completion>& proposals() { return proposals_; }
  void respond(Response response) { responses_.push_back(std::move(response)); }
  // Responds with an error code and a member id. Does nothing if `token` is 0.
  void respond(Token token, wire::ErrorCode code, std::string_view member = {});
  // Holds the response until all current proposals are committed, because it may depend on them.
  void respond_after_commit(Response response);
  [[nodiscard]] std::vector<Response> take_responses() { return std::exchange(responses_, {}); }

  // Fails the requests that wait for proposals with NOT_COORDINATOR (16), and destroys all active groups.
  void lose_leadership();

 private:
  ActiveGroup& insert(std::unique_ptr<ActiveGroup> group);
  void disarm(ActiveGroup& group);

  Options options_;
  const Topics& topics_;
  State state_;
  Nanos now_ = 0;
  ActiveGroups active_;
  std::set<std::pair<Nanos, std::string>> due_;  // the next check of each active group
  ProposalQueue<Completion> proposals_;
  std::vector<Response> responses_;
  CoordinatorStats stats_;
  LimitRejections rejections_;
};

}  // namespace esc::coord
