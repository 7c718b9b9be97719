// Detects data that was rolled back by restoring an old copy or a VM snapshot (docs/decisions/0036). Used
// only in a cluster.
//
// At each start, the replica durably records the next start number and a random id, and then sends them to
// its peers. While running, it periodically renews the start by incrementing the number. Each member stores
// the newest start of every peer. A replica was rolled back if it lacks a start that a peer recorded, or has
// a lower number for it. docs/formats/starts.md describes the file.
//
// Threading: the Raft group's CPU core. Errors: a full disk only prevents this start from being announced.
// Any other failed write is fatal.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "../log/file_saver.h"
#include "esc/base/byte_codec.h"
#include "esc/base/feature_level.h"
#include "esc/base/ids.h"
#include "esc/base/prng.h"
#include "esc/base/units.h"
#include "esc/raft/configuration.h"

namespace esc::replica {

struct RaftGroupContext;

// The feature level from which nodes exchange their starts.
inline constexpr FeatureLevel kLevelOfStarts{2};

struct Start {
  std::uint64_t number = 0;  // 0 if no start is known
  std::uint64_t id = 0;
  bool operator==(const Start&) const = default;
};

void put_start(ByteWriter& writer, Start start);
[[nodiscard]] Start get_start(ByteReader& reader);

struct StartsFile {
  std::vector<Start> own;  // this replica's newest starts, ascending
  struct Other {
    NodeId node;
    raft::Incarnation incarnation;
    Start newest;
    bool operator==(const Other&) const = default;
  };
  std::vector<Other> others;
};

void encode_starts(const StartsFile& file, std::vector<std::byte>& out);
[[nodiscard]] Result<StartsFile> decode_starts(ByteView bytes, const std::string& path);

inline constexpr std::size_t kStartsMax = 64;  // a peer that missed more starts cannot detect a rollback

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
  // For this node, returns the highest number that may be on disk. For a peer, returns the durably recorded
  // number.
  [[nodiscard]] std::uint64_t newest_number(NodeId node) const;
  // Returns true if the local data is older than the start that a peer recorded for it.
  [[nodiscard]] bool lack(Start remembered) const;

  [[nodiscard]] Start of(NodeId node, raft::Incarnation incarnation) const;
  // Records a peer's newest start. Ignores a rolled-back peer, which could otherwise hide the rollback by
  // restarting.
  void remember(NodeId node, raft::Incarnation incarnation, const std::vector<Start>& starts);
  // Marks the incarnation as permanently rolled back because it lost acknowledged data.
  void distrust(NodeId node, raft::Incarnation incarnation);

  // Renews and saves the starts. `heard` is true if a peer is connected and no peer has reported a rollback.
  std::uint32_t do_work(Nanos now, bool heard);
  [[nodiscard]] bool idle() const { return saver_.idle(); }

 private:
  void set_newest(NodeId node, raft::Incarnation incarnation, Start newest);
  void renew_when_due(Nanos now, bool heard);
  void on_saved(Errc code);

  RaftGroupContext& context_;
  StartsFile file_;
  StartsFile saving_;
  StartsFile saved_;  // the durable contents
  FileSaver saver_;
  bool changed_ = false;
  bool ready_ = false;
  bool renewed_ = false;
  bool copied_ = false;  // a VM snapshot may have been taken since the last renewal
  Nanos save_at_ = 0;
  Nanos worked_at_ = 0;
  Nanos renewed_at_ = 0;
};

}  // namespace esc::replica
