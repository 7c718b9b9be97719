// The coordinator of the transactional ids of one Raft group, as a pure state machine: no I/O and no clock.
//
//   requests, messages, tick ---->  Coordinator  ----> answers (by token), messages to other groups
//   committed commands ---------->   | State |   ----> proposals for the log, in order
//
// A leader judges by what it has proposed, and says so when that is committed. Sources: KIP-98, KIP-360,
// KIP-890; the README of this module has the protocol.
//
// Threading: one core. Memory: bounded by Options. Errors: Kafka's codes, as the newest versions have them.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "esc/coord/ledger.h"
#include "esc/txn/options.h"
#include "esc/txn/state.h"

namespace esc::txn {

struct Request {
  enum class Kind : std::uint8_t { init, add, end };
  Kind kind = Kind::init;
  std::uint64_t token = 0;  // chosen by the caller
  std::string id;
  Owner owner;                            // init: none, unless it wants the next epoch
  Nanos connected = 0;                    // when the client's connection began
  std::int32_t timeout_ms = 0;            // init
  std::vector<RaftGroupId> groups{};      // add
  std::vector<PartitionId> partitions{};  // add
  Verdict verdict = Verdict::none;        // end
  bool second_version = false;            // end: the next transaction has another epoch
};

struct Response {
  std::uint64_t token = 0;
  wire::ErrorCode code = wire::ErrorCode::none;
  Owner owner{};         // from now on
  bool hang_up = false;  // the request may be a late one: its client is to come again, on a new connection
};

// An id as Kafka's tools show it.
struct View {
  std::string id;
  std::string_view state;  // "Ongoing"
  Owner owner;
  std::int32_t timeout_ms = 0;
  WallMs started_ms = -1;
  std::optional<std::int64_t> open_ms;  // for how long
  std::vector<PartitionId> partitions;
};

struct Stats {
  std::uint64_t committed = 0;
  std::uint64_t aborted = 0;
  std::uint64_t timed_out = 0;  // of the aborted ones
};

class Coordinator {
 public:
  // `take_id`: a producer id of this group that nobody has had; nothing: not now.
  Coordinator(const Options& options, RaftGroupId group, std::function<std::optional<std::int64_t>()> take_id)
      : options_(options), group_(group), take_id_(std::move(take_id)) {}

  [[nodiscard]] const Options& options() const { return options_; }

  // --- the leader's; every other call goes by the time of the last set_time() ---------------------------

  void set_time(Nanos now, WallMs wall_ms);
  // Each is answered exactly once.
  void request(Request request);
  void receive(const Message& message);
  // Timeouts, what is sent again, ids that are forgotten. `log_ms` is the time of the group's log.
  void tick(WallMs log_ms);
  [[nodiscard]] std::vector<Response> take_responses() { return std::exchange(ready_.answers, {}); }
  [[nodiscard]] std::vector<Message> take_messages() { return std::exchange(ready_.messages, {}); }

  // --- the log ------------------------------------------------------------------------------------------

  // See Ledger.
  [[nodiscard]] const std::vector<std::byte>* proposal() const { return ledger_.proposal(); }
  // Returns an end that this group's own log may take right behind it: one commit then serves both.
  [[nodiscard]] std::optional<Message> proposed(Index index);
  // Also on replay and on followers. False: a later release's, nothing was done.
  bool committed(Index index, WallMs timestamp, ByteView command);
  void save(std::vector<std::byte>& out) const { state_.save(out); }
  void begin_saving(StateRecords& out, bool everything) { state_.begin_saving(out, everything); }
  [[nodiscard]] bool save_some() { return state_.save_some(); }
  [[nodiscard]] Status load(ByteView state) { return state_.load(state); }
  void became_leader();
  // Every request that waits is answered not_coordinator.
  void lost_leadership();

  // --- reading ------------------------------------------------------------------------------------------

  [[nodiscard]] const State& state() const { return state_; }
  [[nodiscard]] View describe(const Record& record) const;
  [[nodiscard]] std::size_t open() const { return open_.size(); }
  // For how long the oldest one has been open.
  [[nodiscard]] std::int64_t oldest_open_ms() const;
  [[nodiscard]] const Stats& stats() const { return stats_; }
  // Above options().state_bytes_max idle ids expire early. New ids wait only above this size.
  [[nodiscard]] std::uint64_t bytes_limit() const { return 2 * options_.state_bytes_max; }
  struct Rejections {
    std::uint64_t count = 0;
    std::string last_id;
  };
  // The new ids that met bytes_limit() since the last call.
  [[nodiscard]] Rejections take_rejections() { return std::exchange(rejections_, {}); }

 private:
  // What may be said when a command is committed.
  struct Completion {
    std::string id;  // that it changes, if any
    std::vector<Response> answers{};
    std::vector<Message> messages{};
    std::optional<std::pair<std::int64_t, std::uint64_t>> end{};  // that it decides, see unconfirmed_
    Stats stats{};
  };
  struct Proposed {
    Record record;
    std::uint32_t commands = 0;
  };
  // What need not survive the leader.
  struct Open {
    Nanos deadline = 0;
    std::optional<Nanos> connected;  // the newest connection that has added to it
    std::set<PartitionId> partitions;
  };
  struct Unconfirmed {
    std::string id;
    End end;  // with the groups that have yet to confirm it
    bool committed = false;
    Nanos sent = 0;
  };
  struct Held {
    Request request;
    Nanos until = 0;
  };

  // requests.cpp. False: the request has to wait.
  [[nodiscard]] bool serve(const Request& request);
  [[nodiscard]] bool init(const Request& request, const Record* known);
  [[nodiscard]] bool renew(const Request& request, const Record& known);
  [[nodiscard]] bool add(const Request& request, const Record& known);
  [[nodiscard]] bool end(const Request& request, const Record& known);
  [[nodiscard]] bool is_late(const Request& request) const;
  bool respond(const Request& request, wire::ErrorCode code, Owner owner = {});

  // ends.cpp
  void join(const Message& message);
  void confirm(const Message& message);
  void widen(const Record& known, const std::vector<RaftGroupId>& groups);
  // False, here and in what calls it: the epochs are used up and there is no producer id yet.
  [[nodiscard]] bool raise_epoch(Record& record);
  // Proposes `next`, in which the transaction that `known` has open, if any, has ended with next.verdict.
  Completion& decide(const Record& known, Record next);
  [[nodiscard]] Completion* impose_abort(const Record& known);
  void send(Unconfirmed& unconfirmed);
  [[nodiscard]] static Message message_of(const Unconfirmed& unconfirmed, RaftGroupId group);
  [[nodiscard]] bool is_ending(const Record& record) const;

  // coordinator.cpp
  // As proposed.
  [[nodiscard]] const Record* find(std::string_view id) const;
  [[nodiscard]] const Record* find(std::int64_t producer) const;
  Completion& propose(Record record);
  // For what is so once the proposals are committed, and for what only a leader may say who still is one.
  [[nodiscard]] Completion& settled();
  [[nodiscard]] Completion& proven();
  void note_open(const Record& record);
  void time_out();
  void forget_idle(WallMs log_ms);

  Options options_;
  RaftGroupId group_;
  std::function<std::optional<std::int64_t>()> take_id_;
  State state_;
  Stats stats_;
  Rejections rejections_;
  Nanos now_ = 0;
  WallMs wall_ms_ = 0;

  Nanos leading_since_ = 0;
  coord::Ledger<Completion> ledger_;
  Completion ready_;
  std::map<std::string, Proposed, std::less<>> proposed_;
  std::map<std::string, Open, std::less<>> open_;
  std::map<std::pair<std::int64_t, std::uint64_t>, Unconfirmed> unconfirmed_;  // by producer and number
  std::set<std::string> confirmed_;  // ids whose records still name ends that every group has
  std::vector<Held> held_;
  std::uint64_t ends_ = 0;
  Nanos next_look_ = 0;
  Nanos next_timeout_ = 0;  // or earlier
  Nanos next_tidying_ = 0;
};

}  // namespace esc::txn
