#include <algorithm>
#include <utility>

#include "esc/base/quantity.h"
#include "esc/base/text.h"
#include "esc/search/decode.h"
#include "formats.h"

namespace esc::search {

std::string_view name_of(Format format) {
  constexpr std::string_view kNames[] = {"text",    "utf16", "json",     "avro",     "protobuf",
                                         "msgpack", "cbor",  "number32", "number64", "binary"};
  return kNames[std::to_underlying(format)];
}

std::string_view name_of(Partial partial) {
  constexpr std::string_view kNames[] = {"", "strings_only", "field_numbers", "too_large", "damaged"};
  return kNames[std::to_underlying(partial)];
}

const Decoded& Payload::decoded() {
  if (!decoded_) decoded_ = decode(raw(), decompressed_max_);
  return *decoded_;
}

std::string_view Payload::content() {
  // Plain JSON and text skip the detection. Only a number can start with a bracket and need conversion.
  const std::string_view bytes = raw();
  if (bytes.size() > 8 && (bytes.front() == '{' || bytes.front() == '[')) return bytes;
  if (!decoded_ && !bytes.starts_with('\xef') && is_printable(bytes)) return bytes;
  const auto& converted = decoded().content;
  return converted ? *converted : bytes;
}

bool Payload::equals(std::string_view text) {
  if (is_null()) return false;
  if (raw() == text) return true;
  const std::string_view displayed = content();
  if (displayed == text) return !text.empty() || !was_partial();
  if (text.contains("\\x1b")) return displayed == typed(text);
  if (text.starts_with("0x") && decoded().format != Format::text) {
    const std::string_view bytes = was_binary() ? displayed : raw();
    const auto lower = [](char digit) { return static_cast<char>(digit | 0x20); };
    return text.size() == 2 + 2 * bytes.size() &&
           std::ranges::equal(text.substr(2), in_hex(bytes), {}, lower);
  }
  // Some serialized integers are also valid in a format that the detection prefers.
  const auto size = static_cast<unsigned>(raw().size());
  return (size == 4 || size == 8) && parse_integer(text) == FormatReader(raw()).take_signed(size);
}

std::vector<Payload>& DecodedRecord::headers() {
  if (!headers_.empty()) return headers_;
  headers_.reserve(view.headers.size());
  for (const auto& [name, bytes] : view.headers)
    headers_.emplace_back(bytes, kDecompressedBytesMax / view.headers.size());
  return headers_;
}

std::size_t DecodedRecord::decoded_size() const {
  std::size_t size = key.decoded_size() + value.decoded_size();
  for (const Payload& header : headers_) size += header.decoded_size();
  return size;
}

bool DecodedRecord::was_partial() const {
  return key.was_partial() || value.was_partial() || std::ranges::any_of(headers_, &Payload::was_partial);
}

}  // namespace esc::search
