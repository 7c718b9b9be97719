// Arbitrary bytes as a group's checkpoint file: decoding ends and reads nothing outside, and what it accepts
// is written and read again as the same. Length and checksum are put right first, or nothing would get past
// them.
#include <cstdlib>
#include <vector>

#include "../../src/replica/log/state_format.h"
#include "esc/base/crc32c.h"

namespace esc::replica {

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr std::size_t kPrefixBytes = 16;
  constexpr std::size_t kChecksumBytes = 4;
  const ByteView given(reinterpret_cast<const std::byte*>(data), size);
  std::vector<std::byte> file(given.begin(), given.end());
  if (size >= kPrefixBytes + kChecksumBytes) {
    const std::size_t checked = size - kChecksumBytes;
    store_le(file.data() + 12, static_cast<std::uint32_t>(checked - kPrefixBytes));
    store_le(file.data() + checked, crc32c(ByteView(file).first(checked)));
  }
  auto checkpoint = decode_checkpoint(file, "checkpoint");
  if (!checkpoint) return 0;
  std::vector<std::byte> written;
  encode_checkpoint(*checkpoint, written);
  const auto read = decode_checkpoint(written, "checkpoint");
  if (!read) std::abort();
  std::vector<std::byte> again;
  encode_checkpoint(*read, again);
  if (again != written) std::abort();
  static_cast<void>(expand_state(*checkpoint, {}, "checkpoint"));
  return 0;
}

}  // namespace esc::replica
