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
  // The producer id and epoch that the client sent. In an init request, they are set only if the producer
  // requests a bump of its current epoch.
  Owner owner;
  Nanos connected = 0;                    // when the client's connection was opened
  std::int32_t timeout_ms = 0;            // init only
  std::vector<RaftGroupId> groups{};      // add only
  std::vector<PartitionId> partitions{};  // add only
  Verdict verdict = Verdict::none;        // end only
  // True if an end request uses transaction version 2 (KIP-890), which bumps the epoch after each
  // transaction.
  bool second_version = false;
};

struct Response {
  std::uint64_t token = 0;
  wire::ErrorCode code = wire::ErrorCode::none;
  Owner owner{};  // the producer id and epoch to use from now on
  // If true, the caller must close the client's connection. The request may be left over from an earlier
  // transaction. A client that still needs the response then retries on a new connection.
  bool hang_up = false;
};

// The description of a transactional id, as Kafka's admin tools show it.
struct View {
  std::string id;
  std::string_view state;  // Kafka's name of the state, such as "Ongoing"
  Owner owner;
  std::int32_t timeout_ms = 0;
  WallMs started_ms = -1;
  // The age of the transaction. It is set while the transaction is open or its decision is unconfirmed.
  std::optional<std::int64_t> open_ms;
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
  void set_options(const Options& options) { options_ = options; }

  // --- Leader only. All calls use the time of the last set_time(). ---

  void set_time(Nanos now, WallMs wall_ms);
  // Handles a request. Each request gets exactly one response.
  void request(Request request);
  void receive(const Message& message);
  // Aborts transactions that have timed out, resends decisions that are not yet confirmed, and deletes
  // expired transactional ids. Expiration uses `log_ms`, the time according to the timestamps in the Raft
  // log.
  void tick(WallMs log_ms);
  [[nodiscard]] std::vector<Response> take_responses() { return std::exchange(ready_.answers, {}); }
  [[nodiscard]] std::vector<Message> take_messages() { return std::exchange(ready_.messages, {}); }

  // --- Raft log ---

  // Returns the next command to append to the Raft log, or null if there is none (see coord::ProposalQueue).
  [[nodiscard]] const std::vector<std::byte>* proposal() const { return ledger_.proposal(); }
  // Notifies the coordinator that proposal() was appended at `index`. If the command ends a transaction in
  // which this Raft group is itself a participant, returns the `end` message for this Raft group. The caller
  // may append that message directly after the command, so that Raft commits both entries together.
  [[nodiscard]] std::optional<Message> proposed(Index index);
  // Applies a committed command. Every replica calls this function, also when it replays the WAL. Returns
  // false and changes nothing if the command has the format of a later release.
  bool committed(Index index, WallMs timestamp, ByteView command);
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
  // Returns the hard limit on the size of the state. While the state is larger, requests for new
  // transactional ids must wait. options().state_bytes_max is the soft limit, above which idle ids expire
  // early.
  [[nodiscard]] std::uint64_t bytes_limit() const { return 2 * options_.state_bytes_max; }
  struct Rejections {
    std::uint64_t count = 0;
    std::string last_id;
  };
  // Returns the number of requests that had to wait because the state exceeded bytes_limit(), and the
  // transactional id of the latest one. Each call resets both values.
  [[nodiscard]] Rejections take_rejections() { return std::exchange(rejections_, {}); }

 private:
  // The responses and messages to send when a command is committed.
  struct Completion {
    std::string id;  // the transactional id that the command changes, if any
    std::vector<Response> answers{};
    std::vector<Message> messages{};
    // If the command ends a transaction, this is the key of the decision in unconfirmed_.
    std::optional<std::pair<std::int64_t, std::uint64_t>> end{};
    Stats stats{};
  };
  struct Proposed {
    Record record;
    std::uint32_t commands = 0;
  };
  // The leader's volatile data about an open transaction.
  struct Open {
    Nanos deadline = 0;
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

  // The request handlers, defined in requests.cpp. Each returns false if the request has to wait. `known` is
  // the current record of the request's transactional id.
  [[nodiscard]] bool serve(const Request& request);
  [[nodiscard]] bool init(const Request& request, const Record* known);
  // Handles an InitProducerId request with which the current producer bumps its epoch (KIP-360).
  [[nodiscard]] bool renew(const Request& request, const Record& known);
  [[nodiscard]] bool add(const Request& request, const Record& known);
  [[nodiscard]] bool end(const Request& request, const Record& known);
  // Records the request's connection. Returns true if the producer may have used a newer one since.
  bool note_connection(const Request& request);
  bool respond(const Request& request, wire::ErrorCode code, Owner owner = {});

  // The registration of participants and the delivery of decisions, defined in ends.cpp.
  void join(const Message& message);
  void confirm(const Message& message);
  // Adds `groups` to the transaction's participants, and opens a transaction if none is open.
  void widen(const Record& known, const std::vector<RaftGroupId>& groups);
  // Increments the producer epoch in `record`. If the record has no producer id or its epoch is at the
  // maximum, assigns a new producer id with epoch 0 instead. Returns false if no new id is available yet.
  [[nodiscard]] bool raise_epoch(Record& record);
  // Proposes to replace the record `known` with `next`. If `known` has an open transaction, the proposal also
  // commits or aborts that transaction, according to next.verdict.
  Completion& decide(const Record& known, Record next);
  // Aborts the open transaction and fences its producer. Returns null if raise_epoch() fails.
  [[nodiscard]] Completion* impose_abort(const Record& known);
  void send(Unconfirmed& unconfirmed);
  [[nodiscard]] static Message message_of(const Unconfirmed& unconfirmed, RaftGroupId group);
  // Returns true if a participant has yet to confirm a decision for this transactional id.
  [[nodiscard]] bool is_ending(const Record& record) const;

  // Lookups and proposals, defined in coordinator.cpp. Both find() overloads return the newest version of the
  // record, even if it is not yet committed, or null if there is none.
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
  // When the producer opened its newest connection, by hash_of() of the transactional id. An entry outlasts
  // its transaction, because a delayed add request can open another one.
  std::map<dedup::Id, Nanos> connected_;
  // The decisions that some participant has yet to confirm, keyed by producer id and End::number.
  std::map<std::pair<std::int64_t, std::uint64_t>, Unconfirmed> unconfirmed_;
  // The transactional ids whose stored records still list a decision that all participants have since
  // confirmed. The next command for such an id removes the decision from its record.
  std::set<std::string> confirmed_;
  std::vector<Held> held_;
  std::uint64_t ends_ = 0;  // sequence number of the latest decision
  Nanos next_look_ = 0;
  // The time of the next scan for timeouts. It is never later than the earliest transaction deadline.
  Nanos next_timeout_ = 0;
  Nanos next_tidying_ = 0;
};

}  // namespace esc::txn
