// Converts CBOR (RFC 8949) to JSON.
#include <bit>
#include <charconv>
#include <cmath>

#include "formats.h"

namespace esc::search {

namespace {

constexpr std::size_t kBignumBytesMax = 64;  // the conversion to decimal takes quadratic time

double half_float(std::uint64_t bits) {
  const int exponent = static_cast<int>(bits >> 10 & 0x1f);
  const int fraction = static_cast<int>(bits & 0x3ff);
  double number = exponent == 0 ? std::ldexp(fraction, -24) : std::ldexp(1024 + fraction, exponent - 25);
  if (exponent == 31) number = fraction == 0 ? INFINITY : NAN;
  return (bits & 0x8000) != 0 ? -number : number;
}

// Sets the decimal number `digits` to digits * factor + addend.
void multiply_add(std::string& digits, int factor, int addend) {
  for (auto digit = digits.rbegin(); digit != digits.rend(); ++digit) {
    addend += (*digit - '0') * factor;
    *digit = static_cast<char>('0' + addend % 10);
    addend /= 10;
  }
  if (addend > 0) digits.insert(0, std::to_string(addend));
}

// CBOR stores a negative integer n as -1 - n.
std::string negative_literal(std::string digits) {
  multiply_add(digits, 1, 1);
  digits.insert(digits.begin(), '-');
  return digits;
}

std::string bignum_literal(std::string_view bytes, bool negative) {
  if (bytes.size() > kBignumBytesMax) return hex_literal(bytes);
  std::string digits = "0";
  for (const char byte : bytes) multiply_add(digits, 256, static_cast<unsigned char>(byte));
  return negative ? negative_literal(digits) : digits;
}

class CborConverter {
 public:
  explicit CborConverter(std::string_view bytes) : in_(bytes) {}

  std::optional<std::string> run() {
    convert(0);
    if (!in_.ok() || !in_.rest().empty()) return std::nullopt;
    return std::move(json_);
  }

 private:
  enum class Major : std::uint8_t { positive, negative, bytes, text, array, map, tag, simple };
  struct Head {
    Major major;
    unsigned info;
  };
  static constexpr unsigned kIndefinite = 31;
  static constexpr std::uint64_t kTimeTag = 1;
  static constexpr std::uint64_t kBignumTag = 2;
  static constexpr std::uint64_t kNegativeBignumTag = 3;

  void convert(int depth, std::uint64_t tag = 0) {
    if (depth > kFormatDepthMax) return in_.fail();
    const Head head = take_head();
    if (head.major == Major::tag) return convert(depth + 1, take_argument(head));
    if (head.major == Major::array || head.major == Major::map) return convert_container(head, depth);
    const std::string value = scalar(head, tag);
    double seconds = 0;
    const bool is_time =
        tag == kTimeTag &&
        std::from_chars(value.data(), value.data() + value.size(), seconds).ec == std::errc();
    json_ += is_time ? time_literal(seconds) : value;
  }

  void convert_container(Head head, int depth) {
    const bool is_map = head.major == Major::map;
    const bool indefinite = head.info == kIndefinite;
    const std::uint64_t count = indefinite ? 0 : take_argument(head);
    json_ += is_map ? '{' : '[';
    for (std::uint64_t i = 0; in_.ok() && (indefinite ? !take_break() : i < count); ++i) {
      if (i > 0) json_ += ", ";
      const std::size_t begin = json_.size();
      convert(depth + 1);
      if (!is_map) continue;
      if (!finish_member_name(json_, begin)) return in_.fail();
      convert(depth + 1);
    }
    json_ += is_map ? '}' : ']';
  }

  std::string scalar(Head head, std::uint64_t tag) {
    if (head.major == Major::positive) return std::to_string(take_argument(head));
    if (head.major == Major::negative) return negative_literal(std::to_string(take_argument(head)));
    if (head.major == Major::simple) return simple(head.info);
    const std::string bytes = take_string(head);
    if (head.major == Major::text) {
      if (!is_printable(bytes)) in_.fail();
      return string_literal(bytes);
    }
    const bool is_bignum = tag == kBignumTag || tag == kNegativeBignumTag;
    return is_bignum ? bignum_literal(bytes, tag == kNegativeBignumTag) : hex_literal(bytes);
  }

  std::string simple(unsigned info) {
    switch (info) {
      case 20: return "false";
      case 21: return "true";
      case 22:
      case 23: return "null";
      case 25: return float_literal(half_float(in_.take_unsigned(2)));
      case 26: return float_literal(std::bit_cast<float>(static_cast<std::uint32_t>(in_.take_unsigned(4))));
      case 27: return float_literal(std::bit_cast<double>(in_.take_unsigned(8)));
      default: in_.fail(); return {};
    }
  }

  std::string take_string(Head head) {
    if (head.info != kIndefinite) return std::string(in_.take(take_argument(head)));
    std::string bytes;
    while (in_.ok() && !take_break()) {
      const Head chunk = take_head();
      if (chunk.major != head.major) in_.fail();
      bytes += in_.take(take_argument(chunk));
    }
    return bytes;
  }

  Head take_head() {
    const auto byte = static_cast<unsigned>(in_.take_unsigned(1));
    return {static_cast<Major>(byte >> 5), byte & 0x1f};
  }
  std::uint64_t take_argument(Head head) {
    if (head.info > 27) in_.fail();
    return head.info < 24 ? head.info : in_.take_unsigned(1U << (head.info - 24));
  }
  bool take_break() { return in_.rest().starts_with('\xff') && !in_.take(1).empty(); }

  FormatReader in_;
  std::string json_;
};

}  // namespace

std::optional<std::string> cbor_json(std::string_view bytes) {
  return CborConverter(bytes).run();
}

}  // namespace esc::search
