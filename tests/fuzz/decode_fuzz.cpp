// Decodes arbitrary bytes as a record's value. The result must be well-formed and bounded, and a search must
// find it.
#include <cstdlib>
#include <string_view>

#include "esc/json/json.h"
#include "esc/search/decode.h"
#include "esc/search/text_pattern.h"

namespace esc::search {
namespace {

void require(bool condition) {
  if (!condition) std::abort();
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr std::size_t kDecompressed = 4096;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const Decoded decoded = decode(bytes, kDecompressed);
  const std::string text = decoded.content.value_or(std::string(bytes));
  require(text.size() <= (decoded.gzip ? kDecompressed : 16 * size));
  if (decoded.format != Format::binary) (void)json::Json(text).dump();  // throws on invalid UTF-8
  if (decoded.format == Format::message_pack || decoded.format == Format::cbor ||
      decoded.format == Format::protobuf)
    require(decoded.partial == Partial::too_large || json::Json::accept(text));

  Payload payload(bytes, kDecompressed);
  require(payload.content() == text);  // the shortcuts for plain text agree with the detection
  require(text.empty() || payload.equals(text));
  require(TextPattern(text.substr(text.size() / 2)).occurs_in(payload));
  return 0;
}

}  // namespace esc::search
