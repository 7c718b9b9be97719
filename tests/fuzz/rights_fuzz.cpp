// Bytes choose rules and questions: the index answers as who looks at every rule. They are also a host as
// somebody may type it, whose canonical form stays what it is.
#include <cstdint>
#include <cstdlib>
#include <string_view>
#include <vector>

#include "auth/naive_authorizer.h"
#include "esc/auth/authorizer.h"

namespace esc::auth {
namespace {

void require(bool condition) {
  if (!condition) std::abort();
}

void ask(const std::vector<Acl>& rules, const test::Query& asked) {
  const Authorizer authorization = test::rights_by(rules);
  const test::NaiveRights naive(rules);
  const std::uint32_t operations =
      authorization.operations({asked.principal}, asked.host, asked.type, asked.name);
  for (const Operation operation : test::kOperations) {
    if ((operations_of(asked.type) & bit(operation)) == 0) continue;
    require(((operations & bit(operation)) != 0) == naive.allows(asked, operation));
    require(authorization.any_resource({asked.principal}, asked.host, asked.type, operation) ==
            naive.allows_any(asked, operation));
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (const auto host = canonical_host({reinterpret_cast<const char*>(data), size}))
    require(canonical_host(*host) == host);

  constexpr std::size_t kAclsMax = 100;
  std::size_t next = 0;
  auto pick = [&](std::size_t bound) { return next < size ? data[next++] % bound : 0; };
  const test::Query asked = test::some_question(pick);
  std::vector<Acl> rules;
  while (next < size && rules.size() < kAclsMax) {
    rules.push_back(test::some_rule(pick));
    require(check(rules.back()).has_value());
  }
  ask(rules, asked);
  return 0;
}

}  // namespace esc::auth
