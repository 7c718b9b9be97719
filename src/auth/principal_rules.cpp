#include "esc/auth/principal_rules.h"

#include <re2/re2.h>

#include <algorithm>
#include <cstdint>
#include <utility>

#include "esc/base/text.h"

namespace esc::auth {

enum class Letters : std::uint8_t { as_they_are, small, capital };

struct PrincipalRules::Rule {
  std::unique_ptr<const RE2> expression{};  // null for DEFAULT
  std::string replacement{};
  Letters letters = Letters::as_they_are;
};

namespace {

constexpr std::size_t kAclsMax = 64;
constexpr std::int64_t kExpressionBytesMax = 1 << 20;
constexpr std::string_view kRuleBlanks = " \t\r\n";

re2::StringPiece as_piece(std::string_view text) {
  return {text.data(), text.size()};
}

// Consumes the text through the next unescaped slash and returns the part before the slash.
std::optional<std::string_view> take_to_slash(std::string_view& text) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\\') {
      ++i;
    } else if (text[i] == '/') {
      const std::string_view taken = text.substr(0, i);
      text.remove_prefix(i + 1);
      return taken;
    }
  }
  return std::nullopt;
}

bool take_word(std::string_view& text, std::string_view word) {
  if (!text.starts_with(word)) return false;
  text.remove_prefix(word.size());
  return true;
}

std::string with_letters(std::string text, Letters letters) {
  for (char& each : text) {
    if (letters == Letters::small && each >= 'A' && each <= 'Z') each = static_cast<char>(each - 'A' + 'a');
    if (letters == Letters::capital && each >= 'a' && each <= 'z') each = static_cast<char>(each - 'a' + 'A');
  }
  return text;
}

// Expands references to capture groups. $12 means group 12 if that exists, and otherwise group 1 followed by
// "2". If neither exists, it stays literal text.
std::string fill_in(std::string_view replacement, const std::vector<re2::StringPiece>& groups) {
  std::string text;
  for (std::size_t i = 0; i < replacement.size(); ++i) {
    const char each = replacement[i];
    if (each == '\\' && i + 1 < replacement.size()) {
      text += replacement[++i];
      continue;
    }
    std::size_t group = 0;
    std::size_t digits = 0;
    while (each == '$' && i + 1 + digits < replacement.size()) {
      const char digit = replacement[i + 1 + digits];
      const std::size_t next = group * 10 + static_cast<std::size_t>(digit - '0');
      if (digit < '0' || digit > '9' || next >= groups.size()) break;
      group = next;
      ++digits;
    }
    if (digits == 0) {
      text += each;
    } else {
      text.append(groups[group].data(), groups[group].size());
      i += digits;
    }
  }
  return text;
}

}  // namespace

Result<PrincipalRules> PrincipalRules::parse(std::string_view text) {
  const auto wrong = [](std::string message) { return fail(Errc::invalid_argument, std::move(message)); };
  RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(kExpressionBytesMax);
  auto rules = std::make_shared<std::vector<Rule>>();
  const auto skip = [&text](std::string_view characters) {
    text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
  };
  for (skip(" \t\r\n,"); !text.empty(); skip(" \t\r\n,")) {
    if (rules->size() == kAclsMax) return wrong("there are more than " + std::to_string(kAclsMax) + " rules");
    Rule rule;
    const std::string_view here = text;
    if (take_word(text, "RULE:")) {
      const auto expression = take_to_slash(text);
      const auto replacement = expression ? take_to_slash(text) : std::nullopt;
      if (!replacement) return wrong("expected RULE:EXPRESSION/NAME/, but found " + shown(here));
      rule.expression = std::make_unique<const RE2>(as_piece(*expression), options);
      if (!rule.expression->ok()) return wrong(shown(*expression) + ": " + rule.expression->error());
      rule.replacement = *replacement;
      if (take_word(text, "L")) {
        rule.letters = Letters::small;
      } else if (take_word(text, "U")) {
        rule.letters = Letters::capital;
      }
    } else if (!take_word(text, "DEFAULT")) {
      return wrong("expected RULE: or DEFAULT, but found " + shown(here));
    }
    skip(kRuleBlanks);
    if (!text.empty() && text.front() != ',')
      return wrong("expected a comma between rules, but found " + shown(text));
    rules->push_back(std::move(rule));
  }
  if (rules->empty()) rules->emplace_back();
  PrincipalRules parsed;
  parsed.rules_ = std::move(rules);
  return parsed;
}

std::optional<std::string> PrincipalRules::name_of(std::string_view subject, bool by_default) const {
  for (const Rule& rule : *rules_) {
    if (rule.expression == nullptr) {
      if (by_default) return std::string(subject);
      continue;
    }
    const int count = 1 + rule.expression->NumberOfCapturingGroups();
    std::vector<re2::StringPiece> groups(static_cast<std::size_t>(count));
    if (rule.expression->Match(as_piece(subject), 0, subject.size(), RE2::ANCHOR_BOTH, groups.data(), count))
      return with_letters(fill_in(rule.replacement, groups), rule.letters);
  }
  return std::nullopt;
}

}  // namespace esc::auth
