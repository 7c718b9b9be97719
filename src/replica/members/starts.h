// Detects data that was rolled back by restoring an old copy or a VM snapshot (docs/decisions/0036). Used
// only in a cluster.
//
// A "start" identifies one run of the replica by a random id and a counter, the start number. At startup, the
// replica adds a start with a new id and the next number, saves it, and sends its list of starts to its
// peers. While running, it periodically increments the number of the current start, and saves and sends the
// list again. This "renewal" makes a copy taken earlier in the same run recognizable as outdated.
//
// Each peer stores the newest start that it has received from the replica, and sends that start back. The
// replica then looks up the id in its own list. If the id is missing, or if the local number is lower than
// the peer's, the local data was rolled back. docs/formats/starts.md describes the file.
//
// Threading: the Raft group's CPU core. Errors: a full disk only prevents this start from being announced.
// Any other failed write is fatal.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "../log/file_saver.h"
#include "esc/base/byte_codec.h"
#include "esc/base/ids.h"
#include "esc/base/prng.h"
#include "esc/base/units.h"
#include "esc/raft/configuration.h"

namespace esc::replica {

struct RaftGroupContext;

struct Start {
  std::uint64_t number = 0;  // 0 if no start is known
  std::uint64_t id = 0;
  bool operator==(const Start&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.number, self.id); }
};

struct StartsFile {
  std::vector<Start> own;  // this replica's newest starts, ascending
  struct Other {
    NodeId node;
    raft::Incarnation incarnation;
    Start newest;
    bool operator==(const Other&) const = default;
    static void describe(auto& fields, auto& self) { fields(self.node, self.incarnation, self.newest); }
  };
  std::vector<Other> others;
};

void encode_starts(const StartsFile& file, std::vector<std::byte>& out);
[[nodiscard]] Result<StartsFile> decode_starts(ByteView bytes, const std::string& path);

// The maximum length of StartsFile::own. The oldest start is dropped first. If this replica restarts this
// many times while a peer is disconnected, the start that the peer has stored is no longer in the list. That
// start can then no longer be used to detect a rollback.
inline constexpr std::size_t kStartsMax = 64;

class Starts {
 public:
  explicit Starts(RaftGroupContext& context);

  // Loads the file with blocking I/O and adds a new start.
  [[nodiscard]] Status open();
  // Returns true once own() may be sent to peers.
  [[nodiscard]] bool ready() const { return ready_; }
  // Returns true once after each new number is saved. The caller then notifies the peers.
  [[nodiscard]] bool take_renewal() { return std::exchange(renewed_, false); }
  [[nodiscard]] const std::vector<Start>& own() const { return saved_.own; }
  // Returns the newest start number of `node`. For this node, the result includes a number that may not be
  // durable yet. For a peer, the result is the number that this node has stored durably.
  [[nodiscard]] std::uint64_t newest_number(NodeId node) const;
  // Returns true if the local data was rolled back. `remembered` is the newest start of this replica that a
  // peer has stored.
  [[nodiscard]] bool lack(Start remembered) const;

  // Returns the newest start stored for the peer. Its number is 0 if none is stored for this incarnation (the
  // random id of the peer's data).
  [[nodiscard]] Start of(NodeId node, raft::Incarnation incarnation) const;
  // Stores the newest of a peer's `starts`. If the list shows that the peer's data was rolled back, the
  // previously stored start is kept instead. Otherwise, repeated restarts of the peer would raise its start
  // number until a new start replaced the stored one, which would hide the rollback.
  void remember(NodeId node, raft::Incarnation incarnation, const std::vector<Start>& starts);
  // Marks the incarnation as permanently rolled back because it lost acknowledged data.
  void distrust(NodeId node, raft::Incarnation incarnation);

  // Performs a renewal if one is due, and saves any changes. A renewal requires `heard`, which the caller
  // sets if a peer is connected and no peer has reported a rollback.
  std::uint32_t do_work(Nanos now, bool heard);
  [[nodiscard]] bool idle() const { return saver_.idle(); }

 private:
  void set_newest(NodeId node, raft::Incarnation incarnation, Start newest);
  void renew_when_due(Nanos now, bool heard);
  void on_saved(Errc code);

  RaftGroupContext& context_;
  StartsFile file_;    // the current contents, which may not be saved yet
  StartsFile saving_;  // the contents being written
  StartsFile saved_;   // the durable contents
  FileSaver saver_;
  bool changed_ = false;
  bool ready_ = false;
  bool renewed_ = false;
  // True if the process was paused since the last renewal. A VM snapshot may have caused the pause, so the
  // next renewal happens early.
  bool copied_ = false;
  Nanos save_at_ = 0;
  Nanos worked_at_ = 0;
  Nanos renewed_at_ = 0;
};

}  // namespace esc::replica
