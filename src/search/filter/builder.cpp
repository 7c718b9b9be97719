#include "builder.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "advice.h"
#include "esc/base/moment.h"
#include "esc/base/text.h"
#include "esc/json/json_string.h"

namespace esc::search {

namespace {

using Attribute = FilterField::Attribute;

constexpr std::size_t kHintsMax = 5;
constexpr std::size_t kAmbiguitiesMax = 32;
constexpr int kRegexesMax = 16;
constexpr int kRegexInstructionsMax = 2'000;  // for all patterns; bounds the matching time per byte
constexpr std::int64_t kRegexMemoryMax = 512 * 1024;

// Header names often contain dots, so all steps together form the name.
bool set_header(FilterField& field, const json::JsonPath& path) {
  const bool has_index = std::ranges::any_of(
      path.steps, [](const json::JsonStep& step) { return std::holds_alternative<std::int64_t>(step); });
  for (const json::JsonStep& step : has_index ? path.literal_steps : path.steps)
    field.header.append(".").append(std::get<std::string>(step));
  if (field.header.empty()) return false;
  field.header = unescape_client_name(field.header.substr(1));
  return true;
}

// Parses @name with an optional path. JSONPath's @.a has an empty name.
bool set_attribute(FilterField& field, std::string_view source) {
  constexpr std::pair<std::string_view, Attribute> kAttributes[] = {
      {"@", Attribute::value},         {"@value", Attribute::value},
      {"@key", Attribute::key},        {"@header", Attribute::header},
      {"@headers", Attribute::header}, {"@partition", Attribute::partition},
      {"@offset", Attribute::offset},  {"@time", Attribute::time},
      {"@size", Attribute::size},      {"@transaction", Attribute::transaction}};
  const FilterWord name{.source = source.substr(0, source.find_first_of(".["))};
  const auto* const found =
      std::ranges::find_if(kAttributes, [&](const auto& each) { return name.is(each.first); });
  if (found == std::end(kAttributes)) return false;
  field.attribute = found->second;
  source.remove_prefix(name.source.size());
  if (source.empty()) return field.attribute != Attribute::header;
  auto path = json::json_path(source.substr(source.starts_with('.') ? 1 : 0));
  if (!path || !field.is_payload()) return false;
  if (field.attribute == Attribute::header) return set_header(field, *path);
  field.path = std::move(path);
  return true;
}

bool is_outcome(std::string_view text) {
  using enum async_client::TransactionOutcome;
  return text == word_of(aborted) || text == word_of(undecided) || text == word_of(unknown) || text == "null";
}

bool is_ordering(Operator op) {
  return op >= Operator::less && op <= Operator::at_least;
}

// Reads an unquoted text or value as a field name.
std::optional<FilterField> as_field(const FilterWord& word) {
  auto path = json::json_path(word.source);
  if (!path || path->steps.empty() || number_in(word.source)) return std::nullopt;
  return FilterField{.path = std::move(path)};
}

}  // namespace

std::size_t FilterBuilder::add_field(const FilterWord& word) {
  FilterField added{.source = std::string(word.source)};
  if (word.quoted) {
    added.path = json::JsonPath{.steps = {word.text()}};
  } else if (const std::string error = field_error(word.source); !error.empty()) {
    scanner_.fail(error, word.at);
  } else if (!word.source.starts_with('@')) {
    added.path = json::json_path(word.source);
    if (!added.path)
      scanner_.fail(R"(invalid field name: write a path such as a.b, a[0] or a."b c")", word.at);
  } else if (!set_attribute(added, word.source)) {
    scanner_.fail(
        "invalid field name: use @key, @value, @header.NAME, @partition, @offset, @time, @size or "
        "@transaction, or put the name in quotes",
        word.at);
  }
  expression_.fields.push_back(std::move(added));
  return expression_.fields.size() - 1;
}

std::size_t FilterBuilder::add(FilterNode node) {
  expression_.nodes.push_back(std::move(node));
  return expression_.nodes.size() - 1;
}

std::optional<std::int64_t> FilterBuilder::quantity(std::size_t field, std::string_view text) const {
  const Attribute attribute = expression_.fields[field].attribute;
  if (attribute == Attribute::size) return parse_amount(text);
  if (attribute != Attribute::time) return std::nullopt;
  if (text == "now") return now_;
  if (text.starts_with("now-")) text.remove_prefix(4);
  if (text.ends_with(" ago")) text.remove_suffix(4);
  return parse_moment(text, now_);
}

FilterLiteral FilterBuilder::literal(std::size_t field, Operator op, const FilterWord& value) {
  const FilterField& subject = expression_.fields[field];
  const bool orders = is_ordering(op);
  FilterLiteral result{.text = value.text()};
  if (subject.attribute == Attribute::transaction) {
    if (op != Operator::equal || !is_outcome(result.text))
      scanner_.fail("@transaction supports only = and != with aborted, undecided, unknown or null", value.at);
  } else if (!subject.is_payload() || subject.size_of) {
    if (const auto number = quantity(field, result.text)) result.text = std::to_string(*number);
    result.number = number_in(result.text);
    if (!result.number && subject.attribute == Attribute::time)
      scanner_.fail(
          "invalid time: write an age such as 2h, a time such as 2026-03-01T14:30:05Z, or Unix milliseconds",
          value.at);
    if (!result.number || op > Operator::at_least)
      scanner_.fail("this field can only be compared with a number, a time or a size", value.at);
  } else if (!value.quoted) {
    result.number = number_in(result.text);
    if (result.number) return result;
    if (const std::string error = orders ? bound_error(value.source) : ""; !error.empty())
      scanner_.fail(error, value.at);
    if (orders) hint(fmt::format("{} was compared as text, not as a number or a field.", value.source));
  } else if (orders && number_in(result.text)) {
    hint(fmt::format("{} was compared as text. Remove the quotes to compare numbers.", value.source));
  }
  return result;
}

std::size_t FilterBuilder::text_term(const FilterWord& word, bool beside_comparison) {
  const std::size_t node = text(word.text());
  if (word.quoted) {
    static const RE2 kComparison(R"(\S (?:[=!<>]=+|[=<>]) \S)");
    if (RE2::PartialMatch(re2_piece(word.source), kComparison))
      note({.message = fmt::format("{} was searched as text. For a comparison, remove the outer quotes.",
                                   word.source),
            .unless_node = node});
    const auto other = word.other_text();
    return other ? either(node, text(*other)) : node;
  }
  if (auto named = as_field(word))
    note({.message = fmt::format("{0} is a field, but no known operator follows it. Write {0} = VALUE or {0} "
                                 "exists, or use quotes to search for this text.",
                                 word.source),
          .if_field = std::move(named)});
  std::string message = text_hint(word.source);
  if (message.empty() && beside_comparison)
    message =
        fmt::format("{} is not a keyword. Remove it, or use quotes to search for this text.", word.source);
  note({.message = std::move(message), .unless_node = node});
  return node;
}

void FilterBuilder::note_value(std::size_t node, const FilterWord& value) {
  const FilterField& subject = field(expression_.nodes[node].field);
  if (value.quoted || !subject.is_payload()) return;
  // A match of < or > does not show that the user meant text.
  const auto unless = is_ordering(expression_.nodes[node].op) ? std::nullopt : std::optional(node);
  note({.message = value_hint(value.source), .if_field = subject, .unless_node = unless});
  if (auto named = as_field(value))
    note({.message = fmt::format("{} is a field, and two fields cannot be compared. Write a constant, in "
                                 "quotes if it is text.",
                                 value.source),
          .if_field = std::move(named),
          .unless_node = unless});
}

std::size_t FilterBuilder::compare(std::size_t field, Operator op, const FilterWord& value) {
  if (op == Operator::equal) return one_of(field, {&value, 1});
  if (op == Operator::like || op == Operator::ilike)
    return wildcard(field, value, "%_", op == Operator::ilike);
  if (op == Operator::includes && value.source == "null")
    return add({.op = Operator::has_null, .field = field});
  if (op != Operator::matches) {
    const std::size_t node =
        add({.op = op, .field = field, .literals = {literal(field, op, value)}, .text = value.text()});
    note_value(node, value);
    const auto other = value.other_text();
    if (!other || is_ordering(op)) return node;
    return either(node, add({.op = op, .field = field, .literals = {{.text = *other}}, .text = *other}));
  }
  // A quoted pattern may have single backslashes as in SQL, or doubled ones as in JavaScript.
  std::string pattern(value.quoted.value_or(value.source));
  for (std::size_t at = 0; value.quoted && (at = pattern.find("\\\\", at)) != std::string::npos; ++at)
    pattern.erase(at, 1);
  return regex(field, pattern, value.at);
}

std::size_t FilterBuilder::one_of(std::size_t field, std::span<const FilterWord> values) {
  FilterNode node{.op = Operator::equal, .field = field};
  bool with_null = false;
  for (const FilterWord& value : values) {
    FilterLiteral written = literal(field, Operator::equal, value);
    with_null = with_null || value.is("null");
    if (value.source != "null") node.literals.push_back(std::move(written));
    for (const char* const boolean : {"true", "false"}) {
      if (value.is(boolean) && value.source != boolean) node.literals.push_back({.text = boolean});
    }
    if (auto other = value.other_text()) node.literals.push_back({.text = std::move(*other)});
  }
  if (node.literals.empty()) return add({.op = Operator::is_null, .field = field});
  const std::size_t equal = add(std::move(node));
  note_value(equal, values.front());
  return with_null ? either(add({.op = Operator::is_null, .field = field}), equal) : equal;
}

std::size_t FilterBuilder::regex(std::size_t field, const std::string& pattern, std::size_t at) {
  RE2::Options options;
  options.set_log_errors(false);
  options.set_max_mem(kRegexMemoryMax);
  auto compiled = std::make_unique<RE2>(pattern, options);
  if (!compiled->ok())
    scanner_.fail(fmt::format("invalid regular expression ({}): use RE2 syntax, or contains for plain text",
                              compiled->error()),
                  at);
  if (!expression_.fields[field].is_payload())
    scanner_.fail("this field cannot match a pattern: use = or another comparison", at);
  ++regex_count_;
  regex_size_ += compiled->ProgramSize();
  if (regex_count_ > kRegexesMax || regex_size_ > kRegexInstructionsMax)
    scanner_.fail(fmt::format("the patterns are too complex: shorten them, and use at most {}", kRegexesMax),
                  at);
  return add({.op = Operator::matches, .field = field, .regex = std::move(compiled)});
}

std::size_t FilterBuilder::wildcard(std::size_t field, const FilterWord& value, std::string_view wildcards,
                                    bool ignore_case) {
  const std::string_view source = value.quoted.value_or(value.source);
  std::string pattern = ignore_case ? "(?is)^" : "(?s)^";
  for (std::size_t at = 0; at < source.size(); ++at) {
    if (wildcards.contains(source[at])) {
      pattern += source[at] == wildcards[0] ? ".*" : ".";
      continue;
    }
    if (source[at] == '\\' && at + 1 < source.size()) ++at;
    pattern += RE2::QuoteMeta(re2_piece(source.substr(at, 1)));
  }
  const std::size_t node = regex(field, pattern + '$', value.at);
  if (wildcards[0] != '*' && source.find_first_of("*?[") != std::string_view::npos)
    note({.message = "The only wildcards of like are % and _. For other patterns, use matches.",
          .if_field = expression_.fields[field],
          .unless_node = node});
  return node;
}

void FilterBuilder::note(Ambiguity ambiguity) {
  if (!ambiguity.message.empty() && expression_.ambiguities.size() < kAmbiguitiesMax)
    expression_.ambiguities.push_back(std::move(ambiguity));
}

void FilterBuilder::hint(std::string text) {
  if (expression_.hints.size() < kHintsMax) expression_.hints.push_back(std::move(text));
}

Expression FilterBuilder::finish(std::size_t root) {
  expression_.root = root;
  return std::move(expression_);
}

}  // namespace esc::search
