#include "esc/settings/value.h"

#include <algorithm>

#include "esc/base/quantity.h"
#include "esc/base/text.h"
#include "esc/settings/node_settings.h"
#include "internal.h"

namespace esc::settings {
namespace {

template <class Values>
Status store(const Key<Values>& key, Values& values, std::string_view value) {
  if (!key.fixed_because.empty() && value != key.default_text)
    return must_be(value_of(key, values) + ", because " + std::string(key.fixed_because));
  if (key.field.set_text) return key.field.set_text(values, value);
  const auto number = parse_number(key.type, value);
  if (!number) return std::unexpected(number.error());
  if (key.has_effect) key.field.set_number(values, *number);
  return {};
}

}  // namespace

template <class Values>
Status set_value(const Key<Values>& key, Values& values, std::string_view value) {
  Status status = store(key, values, value);
  if (!status)
    status.error().message = std::string(key.name) + " = " + excerpt(value) + ": " + status.error().message;
  return status;
}

template <class Values>
std::string value_of(const Key<Values>& key, const Values& values) {
  if (!key.has_effect) return std::string(key.default_text.value_or(""));
  if (key.field.text) return key.field.text(values);
  const std::int64_t number = key.field.number(values);
  if (key.type.is_integer()) return std::to_string(number);
  return std::string(key.type.choices[static_cast<std::size_t>(number)]);
}

template Status set_value(const TopicKey&, TopicSettings&, std::string_view);
template Status set_value(const GroupKey&, GroupSettings&, std::string_view);
template Status set_value(const NodeKey&, NodeSettings&, std::string_view);
template std::string value_of(const TopicKey&, const TopicSettings&);
template std::string value_of(const GroupKey&, const GroupSettings&);
template std::string value_of(const NodeKey&, const NodeSettings&);

std::string accepted_values(const Type& type) {
  if (type.kind == Kind::boolean) return "true or false";
  if (type.is_integer()) {
    return std::string(type.may_be_unlimited ? "-1, or " : "") + "a whole number from " +
           std::to_string(type.min) + " to " + std::to_string(type.max);
  }
  std::string text;
  for (const std::string_view choice : type.choices)
    text += (text.empty() ? "" : choice == type.choices.back() ? " or " : ", ") + std::string(choice);
  return text;
}

Result<std::int64_t> parse_number(const Type& type, std::string_view value) {
  if (type.is_integer()) {
    if (const auto number = parse_integer(value); number && type.accepts(*number)) return *number;
  } else if (const auto choice = std::ranges::find(type.choices, value); choice != type.choices.end()) {
    return choice - type.choices.begin();
  }
  return must_be(accepted_values(type));
}

Status set_latency_budget(Nanos& budget, std::string_view value) {
  const auto microseconds = parse_milliseconds(value);
  if (!microseconds || *microseconds > kLatencyBudgetMax / kMicrosecond)
    return must_be("0 for no budget, or 0.001 to 60000 milliseconds with at most three decimals");
  budget = *microseconds * kMicrosecond;
  return {};
}

std::string latency_budget_text(Nanos budget) {
  return format_milliseconds(budget / kMicrosecond);
}

std::unexpected<Error> must_be(std::string_view accepted) {
  return fail(Errc::invalid_argument, "the value must be " + std::string(accepted));
}

std::string excerpt(std::string_view text) {
  constexpr std::size_t kShownMax = 200;
  return shown(cut(text, kShownMax));
}

std::string_view trimmed(std::string_view text) {
  while (text.starts_with(' ')) text.remove_prefix(1);
  while (text.ends_with(' ')) text.remove_suffix(1);
  return text;
}

std::vector<std::string_view> words_of(std::string_view list) {
  std::vector<std::string_view> words;
  for (;;) {
    const std::size_t comma = list.find(',');
    words.push_back(trimmed(list.substr(0, comma)));
    if (comma == std::string_view::npos) return words;
    list.remove_prefix(comma + 1);
  }
}

}  // namespace esc::settings
