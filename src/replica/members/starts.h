// Which starts these data have seen, and which the other members' data: so that data which went back in time
// are noticed, a copy that was put back or a machine that was set back to a snapshot (docs/decisions/0036).
// Private to the group, of a cluster only.
//
// Each start gets the next number and a random id, durably before anybody hears of it. While the node runs
// its start is renewed now and then: it keeps the id, and gets a higher number. Members remember of each
// other's data the newest number. Data that do not know a start which somebody remembers, or only an earlier
// number of it, are older than those that he had to do with.
//
// File `starts` (docs/formats/starts.md). Threading: the group's core; opening blocks. Errors: a full disk
// costs only the word on this start; any other failed write is final.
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

// From this level on nodes tell each other.
inline constexpr FeatureLevel kLevelOfStarts{2};

struct Start {
  std::uint64_t number = 0;  // 0: none is known
  std::uint64_t id = 0;
  bool operator==(const Start&) const = default;
};

void put_start(ByteWriter& writer, Start start);
[[nodiscard]] Start get_start(ByteReader& reader);

struct StartsFile {
  std::vector<Start> own;  // the newest ones, ascending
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

inline constexpr std::size_t kStartsMax = 64;  // a member that has missed more cannot tell

class Starts {
 public:
  explicit Starts(RaftGroupContext& context);

  // Blocking: what the file says, and a start more.
  [[nodiscard]] Status open();
  // The present start may be told of.
  [[nodiscard]] bool ready() const { return ready_; }
  // True once for each number that the file has got: it is to be told of.
  [[nodiscard]] bool take_renewal() { return std::exchange(renewed_, false); }
  [[nodiscard]] const std::vector<Start>& own() const { return saved_.own; }
  // The newest number that may be on this node's disk of its own data, or that is there of another one's.
  [[nodiscard]] std::uint64_t newest_number(NodeId node) const;
  // Somebody remembers a start of these data that they do not know.
  [[nodiscard]] bool lack(Start remembered) const;

  [[nodiscard]] Start of(NodeId node, raft::Incarnation incarnation) const;
  // Of data that lack what is remembered nothing is: they could make it forgotten by starting again.
  void remember(NodeId node, raft::Incarnation incarnation, const std::vector<Start>& starts);
  // The node has lost what it had acknowledged: no start of these data is good enough.
  void distrust(NodeId node, raft::Incarnation incarnation);

  // `heard`: some other member is there, and knows no newer data than these.
  std::uint32_t do_work(Nanos now, bool heard);
  [[nodiscard]] bool idle() const { return saver_.idle(); }

 private:
  void set_newest(NodeId node, raft::Incarnation incarnation, Start newest);
  void renew_when_due(Nanos now, bool heard);
  void on_saved(Errc code);

  RaftGroupContext& context_;
  StartsFile file_;
  StartsFile saving_;
  StartsFile saved_;  // what the disk has
  FileSaver saver_;
  bool changed_ = false;
  bool ready_ = false;
  bool renewed_ = false;
  bool copied_ = false;  // perhaps, since the last renewal
  Nanos save_at_ = 0;
  Nanos worked_at_ = 0;
  Nanos renewed_at_ = 0;
};

}  // namespace esc::replica
