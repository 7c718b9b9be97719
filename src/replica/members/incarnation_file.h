// The `incarnation` file in a Raft group's directory. It stores the incarnation, a random id that
// distinguishes this replica's data from other data under the same node id. It also stores the state of
// bootstrap and forced reconfiguration. docs/formats/incarnation.md describes the layout.
#pragma once

#include <string>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/prng.h"
#include "esc/base/result.h"
#include "esc/raft/configuration.h"

namespace esc::replica {

// Makes this replica the only member of its Raft group. This happens when a standalone node becomes a
// cluster, or when an operator abandons the other members (docs/decisions/0024).
struct ForcedReconfiguration {
  enum class State : std::uint8_t { none, wanted, taken };
  State state = State::none;  // `wanted` takes effect at the next start; `taken` means done
  Index through{};            // configuration entries up to this index are ignored
  Term term{};                // the Raft group's minimum term
};

struct IncarnationFile {
  raft::Incarnation incarnation;
  // The initial members with which this node has promised to bootstrap, if any. An incarnation promises only
  // once.
  raft::Configuration pledged;
  bool lost = false;          // the node had data before, so it may join a cluster but never bootstrap one
  bool bootstrapped = false;  // all members have promised, so `pledged` is the initial configuration
  ForcedReconfiguration reconfiguration{};  // once taken, `pledged` contains only this node
};

// Returns a random nonzero incarnation.
[[nodiscard]] raft::Incarnation draw_incarnation(Prng& prng);

inline constexpr std::uint64_t kIncarnationFileBytesMax = 4096;

void encode_incarnation_file(const IncarnationFile& file, std::vector<std::byte>& out);
// `path` appears only in error messages.
[[nodiscard]] Result<IncarnationFile> decode_incarnation_file(ByteView bytes, const std::string& path);

}  // namespace esc::replica
