// Transactional ids as the log of their Raft group knows them: the same on every member. A command is all
// that is known of one id (docs/formats/transactions.md). Applying is idempotent per log index.
//
// Threading: one core.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/result.h"
#include "esc/base/state_records.h"
#include "esc/txn/message.h"

namespace esc::txn {

// A decision that some groups may not have yet.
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
  Owner owner;  // no producer: the id is forgotten
  std::int32_t timeout_ms = 0;
  // Who may repeat its last request, and how that transaction ended.
  Owner previous;
  Verdict verdict = Verdict::none;
  bool imposed = false;             // by a timeout or an operator: `previous` has yet to hear of it
  std::vector<RaftGroupId> groups;  // of the open transaction, ascending; empty: none is open
  WallMs started_ms = -1;           // of that, or of the last one
  std::vector<End> ends;

  [[nodiscard]] bool open() const { return !groups.empty(); }
  static void describe(auto& fields, auto& self) {
    fields(self.id, self.owner, self.timeout_ms, self.previous, self.verdict, self.imposed, self.groups,
           self.started_ms, self.ends);
  }
};

// `ends`: how many the coordinator has numbered.
[[nodiscard]] std::vector<std::byte> encode_command(const Record& record, std::uint64_t ends);

class State {
 public:
  struct Stored {
    Record record;
    Index index;  // of its last command
    WallMs used_ms = 0;
    static void describe(auto& fields, auto& self) { fields(self.record, self.index, self.used_ms); }
  };

  // An empty command changes nothing. False: one of a later release, nothing was done.
  bool apply(Index index, WallMs timestamp, ByteView command);
  // Nothing when no command has come yet.
  void save(std::vector<std::byte>& out) const;
  // As state records: see MapSaver. load() takes their values in the order of their keys.
  void begin_saving(StateRecords& out, bool everything);
  [[nodiscard]] bool save_some();
  [[nodiscard]] Status load(ByteView state);

  [[nodiscard]] const Record* find(std::string_view id) const;
  [[nodiscard]] const Record* find(std::int64_t producer) const;
  // The one that was left alone longest comes first.
  [[nodiscard]] const std::map<Index, Stored>& by_use() const { return by_use_; }
  [[nodiscard]] std::uint64_t ends() const { return ends_; }
  // About: what limits are held against.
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
