// The SASL mechanisms that the server supports.
//
// Threading: no shared state.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/base/result.h"

namespace esc::auth {

enum class Mechanism : std::uint8_t { scram_sha_256, scram_sha_512, plain, oauthbearer };
inline constexpr std::array<std::string_view, 4> kMechanismNames = {"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN",
                                                                    "OAUTHBEARER"};

// The mechanisms that a listener allows. A default-constructed set contains all of them.
class MechanismSet {
 public:
  // Parses comma-separated names, ignoring case, or "none". An empty string means every mechanism.
  [[nodiscard]] static Result<MechanismSet> parse(std::string_view text);

  [[nodiscard]] bool contains(Mechanism mechanism) const { return (bits_ & bit(mechanism)) != 0; }
  [[nodiscard]] bool empty() const { return bits_ == 0; }
  void remove(Mechanism mechanism) { bits_ &= ~bit(mechanism); }
  // Returns the names in enumeration order. The strings have static lifetime.
  [[nodiscard]] std::vector<std::string_view> names() const;

 private:
  static constexpr unsigned bit(Mechanism mechanism) { return 1U << std::to_underlying(mechanism); }

  unsigned bits_ = (1U << kMechanismNames.size()) - 1;
};

}  // namespace esc::auth
