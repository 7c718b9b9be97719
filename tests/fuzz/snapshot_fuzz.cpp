// Arbitrary bytes as the messages by which a member fetches a snapshot: decoding reads nothing outside, and
// what it accepts says the same when it is encoded and decoded again.
#include <cstdlib>
#include <vector>

#include "../../src/replica/snapshot/snapshot_messages.h"

namespace esc::replica {
namespace {

template <class Decode>
void try_message(ByteView payload, Decode decode_message) {
  const auto message = decode_message(payload);
  if (!message) return;
  const std::vector<std::byte> once = encode(*message);
  const auto read = decode_message(once);
  if (!read) std::abort();
  const std::vector<std::byte> twice = encode(*read);
  if (once != twice || once.size() > payload.size()) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const ByteView payload(reinterpret_cast<const std::byte*>(data), size);
  try_message(payload, decode_fields<SnapshotStateRequest>);
  try_message(payload, decode_state);
  try_message(payload, decode_records_request);
  try_message(payload, decode_records);
  try_message(payload, decode_ids_request);
  try_message(payload, decode_ids);
  try_message(payload, decode_copy_limits);
  return 0;
}

}  // namespace esc::replica
