#include "esc/auth/mechanism.h"

#include <algorithm>
#include <string>

#include "esc/base/saved_text.h"
#include "esc/base/text.h"

namespace esc::auth {

Result<MechanismSet> MechanismSet::parse(std::string_view text) {
  MechanismSet set;
  if (text.empty()) return set;
  set.bits_ = 0;
  if (lower_case(strip_blanks(text)) == "none") return set;
  for (std::size_t begin = 0; begin <= text.size();) {
    const std::size_t end = std::min(text.find(',', begin), text.size());
    const std::string_view name = strip_blanks(text.substr(begin, end - begin));
    const auto found = std::ranges::find(kMechanismNames, lower_case(name), lower_case);
    if (found == kMechanismNames.end()) {
      return fail(Errc::invalid_argument,
                  "unknown SASL mechanism '" + shown(name) +
                      "': list any of SCRAM-SHA-256, SCRAM-SHA-512, PLAIN and OAUTHBEARER, or write none");
    }
    set.bits_ |= bit(static_cast<Mechanism>(found - kMechanismNames.begin()));
    begin = end + 1;
  }
  return set;
}

std::vector<std::string_view> MechanismSet::names() const {
  std::vector<std::string_view> names;
  for (std::size_t i = 0; i < kMechanismNames.size(); ++i) {
    if (contains(static_cast<Mechanism>(i))) names.push_back(kMechanismNames[i]);
  }
  return names;
}

}  // namespace esc::auth
