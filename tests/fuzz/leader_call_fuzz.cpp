// Decodes arbitrary bytes as the lag and abort messages between nodes. An accepted message must encode to
// bytes that decode to the same message.
#include <cstdlib>

#include "../../src/broker/groups/lag_messages.h"
#include "../../src/broker/transactions/pending_abort.h"
#include "esc/base/fields.h"

namespace {

template <class Message>
std::vector<std::byte> encoded_again(esc::ByteView payload) {
  esc::ByteReader reader(payload);
  const auto message = esc::read_fields<Message>(reader);
  std::vector<std::byte> bytes;
  esc::ByteWriter writer(bytes);
  if (!reader.failed()) esc::write_fields(writer, message);
  return bytes;
}

template <class Message>
void check_stable(esc::ByteView payload) {
  const std::vector<std::byte> once = encoded_again<Message>(payload);
  if (encoded_again<Message>(once) != once) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace esc::broker;
  const esc::ByteView payload(reinterpret_cast<const std::byte*>(data), size);
  check_stable<LagRequest>(payload);
  check_stable<LagResults>(payload);
  if (const auto state = decode_abort(payload)) {
    const auto again = decode_abort(encode_abort(*state));
    if (!again || again->owner != state->owner || again->outcome != state->outcome) std::abort();
  }
  return 0;
}
