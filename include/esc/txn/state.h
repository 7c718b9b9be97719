// The replicated state of the transactional ids of one Raft group. The state is identical on every replica
// and holds one Record per id. It changes only through commands in the Raft log. Each command replaces the
// whole Record of one id (docs/formats/transactions.md). Applying the same log entry again has no effect.
//
// Threading: one core.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/result.h"
#include "esc/base/state_records.h"
#include "esc/txn/message.h"

namespace esc::txn {

// A decision to commit or abort that some participating Raft groups may not have received yet.
struct End {
  std::uint64_t number = 0;
  Owner owner;
  Verdict verdict = Verdict::none;
  std::vector<RaftGroupId> groups;
  static void describe(auto& fields, auto& self) {
    fields(self.number, self.owner, self.verdict, self.groups);
  }
};

struct Record {
  std::string id;
  // The current producer id and epoch. A command in which the producer id is -1 deletes the transactional id.
  Owner owner;
  std::int32_t timeout_ms = 0;
  // The value that `owner` had before the last transaction ended or the producer last bumped its epoch. A
  // retried request still carries this value, which lets the coordinator recognize the retry. `verdict` is
  // the outcome of the last transaction.
  Owner previous;
  Verdict verdict = Verdict::none;
  // True if the coordinator aborted the last transaction after a timeout or at an operator's request.
  bool imposed = false;
  std::vector<RaftGroupId> groups;  // participants of the open transaction, sorted; empty if none is open
  // The start time of the most recent transaction, whether open or finished, or -1 if there is none.
  WallMs started_ms = -1;
  std::vector<End> ends;

  [[nodiscard]] bool open() const { return !groups.empty(); }
  static void describe(auto& fields, auto& self) {
    fields(self.id, self.owner, self.timeout_ms, self.previous, self.verdict, self.imposed, self.groups,
           self.started_ms, self.ends);
  }
};

// Encodes the record as a command. `ends` is the number of the coordinator's latest decision.
[[nodiscard]] std::vector<std::byte> encode_command(const Record& record, std::uint64_t ends);

class State {
 public:
  struct Stored {
    Record record;
    Index index;  // Raft log index of the id's last command
    WallMs used_ms = 0;
    static void describe(auto& fields, auto& self) { fields(self.record, self.index, self.used_ms); }
  };

  // Applies a command. An empty command has no effect. Returns false and changes nothing if the command comes
  // from a later release.
  bool apply(Index index, WallMs timestamp, ByteView command);
  // Starts saving the state to `out` as key-value pairs (see MapSaver). save_some() continues the work in
  // steps. To restore the state, concatenate the values in key order and pass the result to load().
  void begin_saving(StateRecords& out, bool everything);
  [[nodiscard]] bool save_some();
  [[nodiscard]] Status load(ByteView state);

  [[nodiscard]] const Record* find(std::string_view id) const;
  [[nodiscard]] const Record* find(std::int64_t producer) const;
  // Returns all ids, least recently used first.
  [[nodiscard]] const std::map<Index, Stored>& by_use() const { return by_use_; }
  [[nodiscard]] std::uint64_t ends() const { return ends_; }
  // Returns the estimated memory use, which is compared with the size limit.
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  void add(Stored stored);
  void remove(std::string_view id);
  void append_header(std::vector<std::byte>& out) const;
  void append_id(std::string_view id, std::vector<std::byte>& out) const;

  std::map<Index, Stored> by_use_;
  std::map<std::string_view, const Stored*> by_id_;
  std::map<std::int64_t, const Stored*> by_producer_;
  MapSaver saver_{StateTable::transactional_ids};
  Index applied_;
  std::uint64_t ends_ = 0;
  std::uint64_t bytes_ = 0;
};

}  // namespace esc::txn
