// Deliberate bugs that the simulator injects to verify that its checks detect them.
#pragma once

#include <cstdint>

namespace esc::mirror {

enum class InjectedBug : std::uint8_t {
  none,
  aborted_batches_copied,  // fetches with the isolation level read_uncommitted
  copies_not_awaited,      // stores committed offsets before the copies have reached them
};

}  // namespace esc::mirror
