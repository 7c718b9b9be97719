// Rules that map a name in a client certificate to a user, in the syntax of Kafka's
// ssl.principal.mapping.rules.
//
//   RULE:^CN=([^,]+),OU=events.*$/$1/L, DEFAULT
//
// The first rule whose expression matches the whole subject applies. In the replacement, $1 is the first
// capture group. A trailing L or U converts the result to lower or upper case. DEFAULT returns the subject
// unchanged.
//
// Threading: any number of threads may use the same rules. Memory: at most 1 MiB for each expression.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/result.h"

namespace esc::auth {

class PrincipalRules {
 public:
  // Parses rules with expressions in RE2 syntax. An empty string means DEFAULT. The error message is meant
  // for the operator.
  [[nodiscard]] static Result<PrincipalRules> parse(std::string_view text);

  // Returns the user name, or nullopt if no rule matches. If `by_default` is false, DEFAULT never matches.
  [[nodiscard]] std::optional<std::string> name_of(std::string_view subject, bool by_default = true) const;

 private:
  struct Rule;
  PrincipalRules() = default;
  std::shared_ptr<const std::vector<Rule>> rules_;
};

}  // namespace esc::auth
