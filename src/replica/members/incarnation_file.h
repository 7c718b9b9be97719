// The `incarnation` file in a Raft group's directory. The incarnation is a random id that is chosen when the
// directory is created. A node that returns with an empty disk keeps its node id but has a new incarnation,
// so its peers can detect that the earlier data is gone. The file also stores the progress of bootstrap and
// of forced reconfiguration. docs/formats/incarnation.md describes the layout.
#pragma once

#include <string>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/prng.h"
#include "esc/base/result.h"
#include "esc/raft/configuration.h"

namespace esc::replica {

// A forced reconfiguration makes this replica the only member of its Raft group, with a new incarnation. An
// operator requests it to continue without members whose data is lost (docs/decisions/0024). It also happens
// when a standalone node first starts as part of a cluster. That node has the only copy of the data, so it
// begins as the only member, and the other nodes join afterward.
struct ForcedReconfiguration {
  // A forced reconfiguration skips far more terms than the abandoned members can have used, so that their
  // entries never have the same index and term as new ones.
  static constexpr std::uint64_t kTermsSkipped = 1 << 20;

  enum class State : std::uint8_t { none, wanted, taken };
  // `wanted` means that the next startup will apply the reconfiguration. `taken` means that it has been
  // applied.
  State state = State::none;
  Index through{};  // configuration entries up to this index are ignored
  // If `taken`, the replica raises its term to this value at startup. If `wanted`, the terms are skipped from
  // at least this value.
  Term term{};
  bool starts_empty = false;  // if `wanted`: the operator has accepted that the replica has no data
};

struct IncarnationFile {
  raft::Incarnation incarnation;
  // The initial members with which this node has promised to bootstrap the Raft group (see membership.h).
  // Empty if the node has made no promise. The node makes at most one promise per incarnation.
  raft::Configuration pledged;
  // True if the node has lost earlier data of this Raft group, or if a move has created the replica. The node
  // may then join the Raft group but never bootstrap it.
  bool lost = false;
  bool bootstrapped = false;  // all members have promised, so `pledged` is the initial configuration
  // After a forced reconfiguration has been applied, `pledged` contains only this node.
  ForcedReconfiguration reconfiguration{};
};

// Returns a random nonzero incarnation.
[[nodiscard]] raft::Incarnation draw_incarnation(Prng& prng);

inline constexpr std::uint64_t kIncarnationFileBytesMax = 4096;

void encode_incarnation_file(const IncarnationFile& file, std::vector<std::byte>& out);
// `path` appears only in error messages.
[[nodiscard]] Result<IncarnationFile> decode_incarnation_file(ByteView bytes, const std::string& path);

}  // namespace esc::replica
