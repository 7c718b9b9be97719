// Converts MessagePack to JSON.
#include <fmt/format.h>

#include <bit>

#include "formats.h"

namespace esc::search {

namespace {

class MessagePackConverter {
 public:
  explicit MessagePackConverter(std::string_view bytes) : in_(bytes) {}

  std::optional<std::string> run() {
    convert(0);
    if (!in_.ok() || !in_.rest().empty()) return std::nullopt;
    return std::move(json_);
  }

 private:
  void convert(int depth) {
    if (depth > kFormatDepthMax) return in_.fail();
    const auto type = static_cast<unsigned>(in_.take_unsigned(1));
    if (type >= 0x80 && type < 0xa0) return convert_container(type < 0x90, type & 0x0f, depth);
    if (type >= 0xdc && type < 0xe0)
      return convert_container(type >= 0xde, in_.take_unsigned(type % 2 == 0 ? 2 : 4), depth);
    json_ += scalar(type);
  }

  void convert_container(bool is_map, std::uint64_t count, int depth) {
    json_ += is_map ? '{' : '[';
    for (std::uint64_t i = 0; i < count && in_.ok(); ++i) {
      if (i > 0) json_ += ", ";
      const std::size_t begin = json_.size();
      convert(depth + 1);
      if (!is_map) continue;
      if (!finish_member_name(json_, begin)) return in_.fail();
      convert(depth + 1);
    }
    json_ += is_map ? '}' : ']';
  }

  std::string scalar(unsigned type) {
    // Consecutive type codes have the widths 1, 2, 4 and so on.
    const auto width = [type](unsigned first) { return 1U << (type - first); };
    if (type < 0x80 || type >= 0xe0) return std::to_string(static_cast<std::int8_t>(type));
    if (type < 0xc0) return text(type & 0x1f);
    if (type == 0xc1) in_.fail();
    if (type <= 0xc3) return type == 0xc0 ? "null" : type == 0xc3 ? "true" : "false";
    if (type <= 0xc6) return hex_literal(in_.take(in_.take_unsigned(width(0xc4))));
    if (type <= 0xc9) return extension(in_.take_unsigned(width(0xc7)));
    if (type == 0xca)
      return float_literal(std::bit_cast<float>(static_cast<std::uint32_t>(in_.take_unsigned(4))));
    if (type == 0xcb) return float_literal(std::bit_cast<double>(in_.take_unsigned(8)));
    if (type <= 0xcf) return std::to_string(in_.take_unsigned(width(0xcc)));
    if (type <= 0xd3) return std::to_string(in_.take_signed(width(0xd0)));
    if (type <= 0xd8) return extension(width(0xd4));
    return text(in_.take_unsigned(width(0xd9)));
  }

  std::string text(std::uint64_t size) {
    const std::string_view bytes = in_.take(size);
    if (!is_printable(bytes)) in_.fail();
    return string_literal(bytes);
  }

  // Extension type -1 is a timestamp in one of three sizes.
  std::string extension(std::uint64_t size) {
    const std::int64_t type = in_.take_signed(1);
    if (type != -1 || (size != 4 && size != 8 && size != 12))
      return fmt::format(R"({{"type {}": {}}})", type, hex_literal(in_.take(size)));
    const std::uint64_t first = in_.take_unsigned(size == 8 ? 8 : 4);
    const std::uint64_t milliseconds = (size == 12 ? first : first >> 34) / 1'000'000;
    const std::int64_t seconds =
        size == 12 ? in_.take_signed(8) : static_cast<std::int64_t>(first & 0x3'ffff'ffff);
    return time_literal(static_cast<double>(seconds) + static_cast<double>(milliseconds) / 1000);
  }

  FormatReader in_;
  std::string json_;
};

}  // namespace

std::optional<std::string> message_pack_json(std::string_view bytes) {
  return MessagePackConverter(bytes).run();
}

}  // namespace esc::search
