// Which user the certificate of a client stands for: Kafka's ssl.principal.mapping.rules.
//
//   RULE:^CN=([^,]+),OU=events.*$/$1/L, DEFAULT
//
// The first rule counts whose expression fits the whole subject. What it makes of that has $1 for the first
// group, and L or U behind it for small or capital letters. DEFAULT is the subject as it is.
//
// Pure. Threading: any number of threads may ask the same rules. Memory: at most 1 MiB for each expression.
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
  // Expressions are RE2's. An empty text is DEFAULT. The message is for who wrote the text.
  [[nodiscard]] static Result<PrincipalRules> parse(std::string_view text);

  // The name of the user; nothing: no rule fits. Without `by_default`, DEFAULT fits nothing.
  [[nodiscard]] std::optional<std::string> name_of(std::string_view subject, bool by_default = true) const;

 private:
  struct Rule;
  PrincipalRules() = default;
  std::shared_ptr<const std::vector<Rule>> rules_;
};

}  // namespace esc::auth
