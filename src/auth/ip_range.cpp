#include "esc/auth/ip_range.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>

namespace esc::auth {

std::optional<IpRange> IpRange::of_address(std::string_view address) {
  std::array<char, 129> text{};  // has room for the name of an interface
  if (address.size() >= text.size() || address.contains('\0') || address.contains('/')) return std::nullopt;
  address.copy(text.data(), address.find('%'));
  IpRange v4{.prefix_bits = 32};
  if (!address.contains('%') && ::inet_pton(AF_INET, text.data(), v4.bytes.data()) == 1) return v4;
  IpRange v6{.is_v6 = true, .prefix_bits = 128};
  if (::inet_pton(AF_INET6, text.data(), v6.bytes.data()) != 1) return std::nullopt;
  constexpr std::array<std::uint8_t, 12> kMapped = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  if (!std::equal(kMapped.begin(), kMapped.end(), v6.bytes.begin())) return v6;
  std::copy_n(v6.bytes.begin() + kMapped.size(), 4, v4.bytes.begin());
  return v4;
}

std::optional<IpRange> IpRange::parse(std::string_view cidr) {
  const std::size_t slash = cidr.find('/');
  if (slash == std::string_view::npos || cidr.contains('%')) return std::nullopt;
  const auto address = of_address(cidr.substr(0, slash));
  if (!address || address->is_v6 != cidr.contains(':')) return std::nullopt;
  std::uint8_t bits = 0;
  const char* const end = cidr.data() + cidr.size();
  const auto parsed = std::from_chars(cidr.data() + slash + 1, end, bits);
  if (parsed.ec != std::errc{} || parsed.ptr != end || bits > address->prefix_bits) return std::nullopt;
  return address->widened_to(bits);
}

IpRange IpRange::widened_to(std::uint8_t bits) const {
  IpRange wider = *this;
  wider.prefix_bits = bits;
  int left = bits;
  for (std::uint8_t& byte : wider.bytes) {
    byte &= static_cast<std::uint8_t>(0xff00 >> std::clamp(left, 0, 8));
    left -= 8;
  }
  return wider;
}

}  // namespace esc::auth
