// The transaction coordinator for the transactional ids of one Raft group. It is a deterministic state
// machine without I/O or a clock.
//
//   requests, messages, tick ---->  Coordinator  ----> responses (by token), messages to other Raft groups
//   committed commands ---------->   | State |   ----> proposals for the Raft log, in order
//
// The leader validates requests against a state that includes its uncommitted proposals, and responds only
// after those are committed. An "end" is the decision to commit or abort a transaction, which every
// participating Raft group must confirm. src/txn/README.md describes the protocol. Sources: KIP-98, KIP-360,
// KIP-890.
//
// Threading: one core. Memory: bounded by Options. Errors: Kafka's codes for the newest API versions.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "esc/coord/proposal_queue.h"
#include "esc/txn/options.h"
#include "esc/txn/state.h"

namespace esc::txn {

struct Request {
  enum class Kind : std::uint8_t { init, add, end };
  Kind kind = Kind::init;
  std::uint64_t token = 0;  // chosen by the caller and returned in the Response
  std::string id;
  Owner owner;                            // for init, set only to request an epoch bump
  Nanos connected = 0;                    // when the client's connection was opened
  std::int32_t timeout_ms = 0;            // init only
  std::vector<RaftGroupId> groups{};      // add only
  std::vector<PartitionId> partitions{};  // add only
  Verdict verdict = Verdict::none;        // end only
  bool second_version = false;            // end only; transaction version 2 (KIP-890) bumps the epoch
};

struct Response {
  std::uint64_t token = 0;
  wire::ErrorCode code = wire::ErrorCode::none;
  Owner owner{};         // the producer id and epoch to use from now on
  bool hang_up = false;  // the request may be stale, so close the connection to make the client retry
};

// The description of a transactional id, as Kafka's admin tools show it.
struct View {
  std::string id;
  std::string_view state;  // Kafka's name of the state, such as "Ongoing"
  Owner owner;
  std::int32_t timeout_ms = 0;
  WallMs started_ms = -1;
  std::optional<std::int64_t> open_ms;  // age of the open transaction, if there is one
  std::vector<PartitionId> partitions;
};

struct Stats {
  std::uint64_t committed = 0;
  std::uint64_t aborted = 0;
  std::uint64_t timed_out = 0;  // also counted in `aborted`
};

class Coordinator {
 public:
  // `take_id` returns an unused producer id of this Raft group, or nullopt if none is available yet.
  Coordinator(const Options& options, RaftGroupId group, std::function<std::optional<std::int64_t>()> take_id)
      : options_(options), group_(group), take_id_(std::move(take_id)) {}

  [[nodiscard]] const Options& options() const { return options_; }

  // --- Leader only. All calls use the time of the last set_time(). ---

  void set_time(Nanos now, WallMs wall_ms);
  // Handles a request. Each request gets exactly one response.
  void request(Request request);
  void receive(const Message& message);
  // Aborts timed-out transactions, resends unconfirmed ends and expires idle ids. `log_ms` is the Raft
  // group's log time.
  void tick(WallMs log_ms);
  [[nodiscard]] std::vector<Response> take_responses() { return std::exchange(ready_.answers, {}); }
  [[nodiscard]] std::vector<Message> take_messages() { return std::exchange(ready_.messages, {}); }

  // --- Raft log ---

  // Returns the next command to append to the Raft log, or null if there is none (see coord::ProposalQueue).
  [[nodiscard]] const std::vector<std::byte>* proposal() const { return ledger_.proposal(); }
  // Reports that proposal() was appended at `index`. If the command ends a transaction in which this Raft
  // group participates, returns the end message. The caller may append it next, so that one commit covers
  // both entries.
  [[nodiscard]] std::optional<Message> proposed(Index index);
  // Applies a committed command, on any replica and during replay. Returns false and changes nothing if the
  // command comes from a later release.
  bool committed(Index index, WallMs timestamp, ByteView command);
  void save(std::vector<std::byte>& out) const { state_.save(out); }
  void begin_saving(StateRecords& out, bool everything) { state_.begin_saving(out, everything); }
  [[nodiscard]] bool save_some() { return state_.save_some(); }
  [[nodiscard]] Status load(ByteView state) { return state_.load(state); }
  void became_leader();
  // Fails every pending request with NOT_COORDINATOR (16).
  void lost_leadership();

  // --- Queries ---

  [[nodiscard]] const State& state() const { return state_; }
  [[nodiscard]] View describe(const Record& record) const;
  [[nodiscard]] std::size_t open() const { return open_.size(); }
  // Returns the age of the oldest open transaction.
  [[nodiscard]] std::int64_t oldest_open_ms() const;
  [[nodiscard]] const Stats& stats() const { return stats_; }
  // Returns the state size above which new ids must wait. Idle ids already expire early above
  // options().state_bytes_max.
  [[nodiscard]] std::uint64_t bytes_limit() const { return 2 * options_.state_bytes_max; }
  struct Rejections {
    std::uint64_t count = 0;
    std::string last_id;
  };
  // Returns how many requests for new transactional ids bytes_limit() has blocked since the last call, and
  // the last of those ids.
  [[nodiscard]] Rejections take_rejections() { return std::exchange(rejections_, {}); }

 private:
  // The responses and messages to send when a command is committed.
  struct Completion {
    std::string id;  // the transactional id that the command changes, if any
    std::vector<Response> answers{};
    std::vector<Message> messages{};
    std::optional<std::pair<std::int64_t, std::uint64_t>> end{};  // the decided end, as a key of unconfirmed_
    Stats stats{};
  };
  struct Proposed {
    Record record;
    std::uint32_t commands = 0;
  };
  // The leader's volatile data about an open transaction.
  struct Open {
    Nanos deadline = 0;
    std::optional<Nanos> connected;  // start time of the newest connection that has sent an add request
    std::set<PartitionId> partitions;
  };
  struct Unconfirmed {
    std::string id;
    End end;  // lists only the Raft groups that have yet to confirm
    bool committed = false;
    Nanos sent = 0;
  };
  // A request that cannot be served yet. tick() retries it, and fails it with CONCURRENT_TRANSACTIONS (51) at
  // the time `until`.
  struct Held {
    Request request;
    Nanos until = 0;
  };

  // requests.cpp. The handlers return false if the request has to wait.
  [[nodiscard]] bool serve(const Request& request);
  [[nodiscard]] bool init(const Request& request, const Record* known);
  // Handles an InitProducerId request with which the current producer bumps its epoch (KIP-360).
  [[nodiscard]] bool renew(const Request& request, const Record& known);
  [[nodiscard]] bool add(const Request& request, const Record& known);
  [[nodiscard]] bool end(const Request& request, const Record& known);
  // Returns true if an EndTxn request came on an old connection and may belong to an earlier transaction.
  [[nodiscard]] bool is_late(const Request& request) const;
  bool respond(const Request& request, wire::ErrorCode code, Owner owner = {});

  // ends.cpp
  void join(const Message& message);
  void confirm(const Message& message);
  // Adds `groups` to the transaction's participants, and opens a transaction if none is open.
  void widen(const Record& known, const std::vector<RaftGroupId>& groups);
  // Bumps the epoch. Returns false if the epochs are exhausted and no new producer id is available yet.
  [[nodiscard]] bool raise_epoch(Record& record);
  // Proposes `next`. If `known` has an open transaction, the proposal ends it with next.verdict.
  Completion& decide(const Record& known, Record next);
  // Aborts the open transaction and fences its producer. Returns null if raise_epoch() fails.
  [[nodiscard]] Completion* impose_abort(const Record& known);
  void send(Unconfirmed& unconfirmed);
  [[nodiscard]] static Message message_of(const Unconfirmed& unconfirmed, RaftGroupId group);
  // Returns true if a participant has yet to confirm a decision for this transactional id.
  [[nodiscard]] bool is_ending(const Record& record) const;

  // coordinator.cpp. Both lookups include uncommitted proposals.
  [[nodiscard]] const Record* find(std::string_view id) const;
  [[nodiscard]] const Record* find(std::int64_t producer) const;
  Completion& propose(Record record);
  // Returns a Completion whose output is sent once all current proposals are committed.
  [[nodiscard]] Completion& settled();
  // Like settled(), but the output also waits for the commit of an entry appended after this call. That
  // commit proves that this replica is still the leader.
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
  coord::ProposalQueue<Completion> ledger_;
  Completion ready_;
  std::map<std::string, Proposed, std::less<>> proposed_;
  std::map<std::string, Open, std::less<>> open_;
  // Keyed by producer id and end number.
  std::map<std::pair<std::int64_t, std::uint64_t>, Unconfirmed> unconfirmed_;
  std::set<std::string> confirmed_;  // ids whose stored records still list fully confirmed ends
  std::vector<Held> held_;
  std::uint64_t ends_ = 0;  // sequence number of the latest decision
  Nanos next_look_ = 0;
  Nanos next_timeout_ = 0;  // no later than the earliest transaction deadline
  Nanos next_tidying_ = 0;
};

}  // namespace esc::txn
