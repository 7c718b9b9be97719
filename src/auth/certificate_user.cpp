#include "esc/auth/certificate_user.h"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "esc/auth/certificate_name.h"
#include "esc/auth/credential.h"
#include "esc/base/saved_text.h"
#include "esc/base/text.h"

namespace esc::auth {
namespace {

constexpr std::size_t kCertificateNameBytesShown = 200;

std::unexpected<Error> reject_certificate(std::string why) {
  return fail(Errc::invalid_argument, std::move(why));
}

std::string shown_name(std::string_view name) {
  return shown(cut(name, kCertificateNameBytesShown));
}

// Returns at least one name.
Result<std::vector<std::string>> names_to_map(PrincipalSource source, std::string_view subject,
                                              std::string_view alternatives) {
  if (source == PrincipalSource::subject) {
    auto text = subject_text(subject);
    if (!text) return reject_certificate("the certificate's subject is not valid text or is too long");
    return std::vector{std::move(*text)};
  }
  const bool is_uri = source == PrincipalSource::uri;
  const std::string kind = is_uri ? "URI" : "DNS name";
  auto names = alternative_names(alternatives, is_uri ? AlternativeName::uri : AlternativeName::dns);
  if (!names) return reject_certificate("the certificate has a malformed " + kind);
  if (names->empty())
    return reject_certificate("the certificate has no " + kind + ", which principal_from requires");
  // The X509-SVID standard requires this check.
  const auto is_spiffe = [](const std::string& name) { return lower_case(name).starts_with("spiffe://"); };
  if (names->size() > 1 && std::ranges::any_of(*names, is_spiffe))
    return reject_certificate("the certificate has a SPIFFE ID and another URI");
  return std::move(*names);
}

}  // namespace

Result<PrincipalSource> parse_principal_source(std::string_view text) {
  constexpr std::array<std::string_view, 3> kSources = {"subject", "uri", "dns"};
  if (text.empty()) return PrincipalSource::subject;
  const auto found = std::ranges::find(kSources, lower_case(strip_blanks(text)));
  if (found == kSources.end())
    return fail(Errc::invalid_argument, "unknown source '" + shown(text) + "': write subject, uri or dns");
  return static_cast<PrincipalSource>(found - kSources.begin());
}

Result<std::string> certificate_user(PrincipalSource source, const PrincipalRules& rules,
                                     std::string_view subject, std::string_view alternatives) {
  const auto names = names_to_map(source, subject, alternatives);
  if (!names) return std::unexpected(names.error());
  std::optional<std::string> user;
  for (const std::string& name : *names) {
    auto mapped = rules.name_of(name, source != PrincipalSource::dns || name.contains('.'));
    if (!mapped) continue;
    if (user && *user != *mapped) {
      return reject_certificate("the certificate maps to both " + shown_name(*user) + " and " +
                                shown_name(*mapped) + ": write principal_rules that select one name");
    }
    user = std::move(mapped);
  }
  const std::string& first = names->front();
  const std::string origin = first.empty()
                                 ? " (the certificate's subject is empty: set principal_from to uri or dns)"
                                 : " (certificate name: " + shown_name(first) + ")";
  if (!user) return reject_certificate("no rule in principal_rules matches" + origin);
  if (const std::string problem = user_name_problem(*user); !problem.empty())
    return reject_certificate(problem + origin);
  return std::move(*user);
}

}  // namespace esc::auth
