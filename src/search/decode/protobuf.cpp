// Converts a Protobuf message to JSON without its schema. Members are named by field number, and their types
// are inferred from the wire type and the content.
#include <bit>
#include <map>

#include "formats.h"

namespace esc::search {

namespace {

// Protobuf allows higher numbers, but they usually indicate that the bytes have another format.
constexpr std::uint64_t kFieldNumberMax = 20'000;

template <typename Float, typename Bits>
std::string fixed_field(FormatReader& in) {
  const Bits bits = std::byteswap(static_cast<Bits>(in.take_unsigned(sizeof(Bits))));
  const auto number = std::bit_cast<Float>(bits);
  return is_plausible_float(number) ? float_literal(number) : std::to_string(bits);
}

// A nested message can be printable. It then usually starts with a line feed, the tag of a string in field 1.
std::string delimited_field(std::string_view bytes, int depth) {
  const bool printable = is_printable(bytes);
  if (!printable || bytes.starts_with('\n')) {
    if (auto message = protobuf_json(bytes, depth + 1)) return std::move(*message);
  }
  return printable ? string_literal(bytes) : hex_literal(bytes);
}

std::string protobuf_field(FormatReader& in, std::uint64_t wire_type, int depth) {
  switch (wire_type) {
    case 0: return std::to_string(static_cast<std::int64_t>(in.take_varint()));
    case 1: return fixed_field<double, std::uint64_t>(in);
    case 2: return delimited_field(in.take(in.take_varint()), depth);
    case 5: return fixed_field<float, std::uint32_t>(in);
    default: in.fail(); return {};
  }
}

}  // namespace

std::optional<std::string> protobuf_json(std::string_view bytes, int depth) {
  if (depth > kFormatDepthMax || bytes.empty()) return std::nullopt;
  struct Values {
    std::string json;
    bool repeated = false;
  };
  std::map<std::uint64_t, Values> fields;
  FormatReader in(bytes);
  while (!in.rest().empty()) {
    const std::uint64_t tag = in.take_varint();
    if (tag >> 3 == 0 || tag >> 3 > kFieldNumberMax) return std::nullopt;
    const std::string value = protobuf_field(in, tag & 7, depth);
    if (!in.ok()) return std::nullopt;
    Values& values = fields[tag >> 3];
    values.repeated = !values.json.empty();
    values.json.append(values.repeated ? ", " : "").append(value);
  }
  std::string json;
  for (const auto& [number, values] : fields) {
    json.append(json.empty() ? "{\"" : ", \"").append(std::to_string(number)).append("\": ");
    json.append(values.repeated ? "[" : "").append(values.json).append(values.repeated ? "]" : "");
  }
  json += '}';
  return json;
}

}  // namespace esc::search
