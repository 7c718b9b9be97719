// Detects the format of a payload. The formats with the most reliable signature are tried first.
#include <zlib.h>

#include <algorithm>
#include <array>
#include <bit>

#include "esc/base/text.h"
#include "esc/json/json_cursor.h"
#include "esc/json/json_string.h"
#include "esc/search/decode.h"
#include "formats.h"

namespace esc::search {

namespace {

constexpr std::string_view kGzipMagic = "\x1f\x8b\x08";
constexpr std::string_view kUtf8Mark = "\xef\xbb\xbf";
constexpr std::uint64_t kSchemaIdMax = 10'000'000;

// Text may contain ESC, because logs often have color codes.
std::size_t text_prefix(std::string_view bytes) {
  std::size_t at = printable_prefix(bytes);
  while (at < bytes.size() && bytes[at] == '\x1b') at += 1 + printable_prefix(bytes.substr(at + 1));
  return at;
}

std::optional<Decoded> detect_text(std::string_view bytes) {
  if (text_prefix(bytes) < bytes.size()) return std::nullopt;
  if (!bytes.starts_with(kUtf8Mark)) return Decoded{.format = Format::text};
  return Decoded{.format = Format::text, .content = std::string(bytes.substr(kUtf8Mark.size()))};
}

// Requires one ASCII character and more than four bytes, because negative integers can start with a byte
// order mark.
std::optional<Decoded> detect_utf16(std::string_view bytes) {
  const bool little = bytes.starts_with("\xff\xfe");
  if ((!little && !bytes.starts_with("\xfe\xff")) || bytes.size() <= 4 || bytes.size() % 2 != 0)
    return std::nullopt;
  const auto unit = [&](std::size_t at) {
    const auto big = static_cast<std::uint16_t>(FormatReader(bytes.substr(at)).take_unsigned(2));
    return little ? std::byteswap(big) : big;
  };
  std::string text;
  for (std::size_t at = 2; at < bytes.size();) at += json::append_utf16(text, unit(at), unit(at + 2)) ? 4 : 2;
  if (!is_printable(text) || !bytes.contains('\0')) return std::nullopt;
  return Decoded{.format = Format::utf16, .content = std::move(text)};
}

std::optional<Decoded> detect_protobuf(std::string_view bytes) {
  auto json = protobuf_json(bytes);
  if (!json) return std::nullopt;
  return Decoded{.format = Format::protobuf, .content = std::move(json), .partial = Partial::field_numbers};
}

// Confluent's Protobuf serializer first writes the message type as a list of indexes, or 0 for the first
// type. Many Avro records resemble such a list, so the message after a list must start with field 1.
std::optional<Decoded> detect_indexed_protobuf(std::string_view bytes) {
  FormatReader in(bytes);
  const std::uint64_t zigzag_count = in.take_varint();
  if (zigzag_count % 2 != 0 || zigzag_count > 8) return std::nullopt;
  for (std::uint64_t i = 0; i < zigzag_count / 2; ++i) {
    if (in.take_varint() % 2 != 0) return std::nullopt;
  }
  if (zigzag_count > 0 && FormatReader(in.rest()).take_varint() >> 3 != 1) return std::nullopt;
  return detect_protobuf(in.rest());
}

Decoded decode_schema_body(std::string_view body) {
  const std::string_view text = body.substr(body.starts_with(kUtf8Mark) ? kUtf8Mark.size() : 0);
  // A quotation mark is also the length prefix of an Avro string of 17 bytes.
  if (json::starts_like_json(text) && (text.front() != '"' || text.back() == '"') && is_printable(text))
    return {.format = Format::json, .content = std::string(text)};
  FormatReader in(body);
  const std::uint64_t zigzag_length = in.take_varint();
  if (in.ok() && zigzag_length == 2 * in.rest().size() && is_printable(in.rest()))
    return {.format = Format::avro, .content = std::string(in.rest())};
  if (auto message = detect_indexed_protobuf(body)) return std::move(*message);
  return {.format = Format::avro, .content = avro_strings(body), .partial = Partial::strings_only};
}

// Confluent's wire format is a zero byte, a 32-bit schema id and the body.
std::optional<Decoded> detect_schema(std::string_view bytes) {
  FormatReader in(bytes);
  const std::uint64_t id = in.take_unsigned(5);
  if (id == 0 || id > kSchemaIdMax) return std::nullopt;
  Decoded decoded = decode_schema_body(in.rest());
  if (bytes.size() == 8 && decoded.partial != Partial::no) return std::nullopt;  // more likely a number
  decoded.schema_id = static_cast<std::uint32_t>(id);
  return decoded;
}

// Only a non-empty map or array counts, because almost any short input is a valid scalar.
std::optional<Decoded> detect_structure(std::string_view bytes) {
  const auto is_structure = [](const std::optional<std::string>& json) {
    return json && json->size() > 2 && (json->front() == '{' || json->front() == '[');
  };
  const unsigned first = static_cast<unsigned char>(bytes.front());
  if (first >= 0x80 && first < 0xe0) {
    auto json = first < 0xa0 || first >= 0xdc ? message_pack_json(bytes) : std::nullopt;
    if (is_structure(json)) return Decoded{.format = Format::message_pack, .content = std::move(json)};
    json = cbor_json(bytes);
    if (is_structure(json)) return Decoded{.format = Format::cbor, .content = std::move(json)};
  }
  return bytes.size() > 2 ? detect_protobuf(bytes) : std::nullopt;
}

// Detects the output of Kafka's IntegerSerializer, LongSerializer and DoubleSerializer.
std::optional<Decoded> detect_number(std::string_view bytes) {
  if (bytes.size() == 4)
    return Decoded{.format = Format::number32, .content = std::to_string(FormatReader(bytes).take_signed(4))};
  if (bytes.size() != 8) return std::nullopt;
  const std::int64_t whole = FormatReader(bytes).take_signed(8);
  const auto number = std::bit_cast<double>(whole);
  return Decoded{.format = Format::number64,
                 .content = is_plausible_float(number) ? float_literal(number) : std::to_string(whole)};
}

Decoded decode_uncompressed(std::string_view bytes) {
  for (const auto detect : {detect_text, detect_utf16, detect_schema, detect_structure, detect_number}) {
    if (auto decoded = detect(bytes)) return std::move(*decoded);
  }
  return {};
}

// Unlike wire::decompress(), this function keeps the output that precedes an error or the limit.
Partial gunzip_prefix(std::string_view bytes, std::size_t bytes_max, std::string& out) {
  z_stream stream{};
  if (inflateInit2(&stream, MAX_WBITS + 16) != Z_OK) return Partial::too_large;
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  std::array<char, 16 * 1024> chunk;
  int status = Z_OK;
  while (status == Z_OK && out.size() <= bytes_max) {
    const std::size_t room = std::min(chunk.size(), bytes_max + 1 - out.size());
    stream.next_out = reinterpret_cast<Bytef*>(chunk.data());
    stream.avail_out = static_cast<uInt>(room);
    status = inflate(&stream, Z_NO_FLUSH);
    out.append(chunk.data(), room - stream.avail_out);
    if (status == Z_STREAM_END && stream.avail_in > 0) status = inflateReset(&stream);  // another gzip member
  }
  inflateEnd(&stream);
  if (out.size() <= bytes_max) return status == Z_STREAM_END ? Partial::no : Partial::damaged;
  out.resize(bytes_max);
  return Partial::too_large;
}

}  // namespace

Decoded decode(std::string_view bytes, std::size_t decompressed_max) {
  if (!bytes.starts_with(kGzipMagic) || bytes.size() <= 8) return decode_uncompressed(bytes);
  std::string inner;
  const Partial partial =
      gunzip_prefix(bytes, std::min(decompressed_max, kCompressionRatioMax * bytes.size()), inner);
  if (partial != Partial::no) {  // truncated text can end within a character
    const std::size_t text = text_prefix(inner);
    if (inner.size() - text < 4) inner.resize(text);
  }
  Decoded decoded = decode_uncompressed(inner);
  if (!decoded.content) decoded.content = std::move(inner);
  if (partial != Partial::no) decoded.partial = partial;
  if (decoded.content->size() > decompressed_max) {  // the conversion to JSON expands the data again
    decoded.content = std::string(cut(*decoded.content, decompressed_max));
    decoded.partial = Partial::too_large;
  }
  decoded.gzip = true;
  return decoded;
}

}  // namespace esc::search
