// A CIDR range of IP addresses, used as the host of an ACL.
//
// Threading: no shared state.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string_view>

namespace esc::auth {

struct IpRange {
  bool is_v6 = false;
  std::uint8_t prefix_bits = 0;
  std::array<std::uint8_t, 16> bytes{};  // the bits after the prefix are 0; IPv4 uses the first four bytes

  // Returns the range that contains only this address. An IPv4-mapped IPv6 address counts as IPv4. An IPv6
  // zone suffix, such as %eth0, is ignored.
  [[nodiscard]] static std::optional<IpRange> of_address(std::string_view address);
  // Parses ADDRESS/BITS. As in Kafka, nonzero host bits are accepted (10.0.0.1/8), and IPv4-mapped IPv6
  // addresses are rejected.
  [[nodiscard]] static std::optional<IpRange> parse(std::string_view cidr);

  // Returns the enclosing range with prefix length `bits`, which must not exceed prefix_bits.
  [[nodiscard]] IpRange widened_to(std::uint8_t bits) const;
  auto operator<=>(const IpRange&) const = default;
};

}  // namespace esc::auth
