#include "esc/settings/policy.h"

#include <algorithm>
#include <ranges>

#include "esc/base/quantity.h"
#include "esc/settings/table.h"
#include "esc/settings/value.h"
#include "internal.h"

namespace esc::settings {
namespace {

// The range is not checked, because the file and the Kafka APIs have different ones.
std::int64_t number_in(const Definition& key, std::string_view value) {
  if (key.type.is_integer()) return parse_integer(value).value_or(0);
  return parse_number(key.type, value).value_or(0);
}

std::int64_t rank_of(const Definition& key, std::string_view value) {
  const std::int64_t number = number_in(key, value);
  return number == -1 ? kInt64Max : number;
}

std::string common_elements(std::string_view a, std::string_view b) {
  std::string common;
  for (const auto element : std::views::split(a, ';')) {
    const auto is_same = [&](const auto& other) { return std::ranges::equal(element, other); };
    if (std::ranges::any_of(std::views::split(b, ';'), is_same))
      common.append(common.empty() ? "" : ";").append(std::string_view(element));
  }
  return common;
}

}  // namespace

Overrides file_values(const NodeSettings& of_file, std::span<const std::string_view> written_keys) {
  Overrides values;
  for (const NodeKey& key : node_keys()) {
    if (!has_base_value(key)) continue;
    std::string value = value_of(key, of_file);
    if (value != file_value(key, {}) || std::ranges::contains(written_keys, key.file_key))
      values.emplace_back(key.file_key, std::move(value));
  }
  return values;
}

std::string file_value(const NodeKey& key, const Overrides& values) {
  static const NodeSettings built_in;
  const std::string* const value = find_setting(values, key.file_key);
  return value != nullptr ? *value : value_of(key, built_in);
}

NodeSettings with_base_values(NodeSettings of_file, const Overrides& base) {
  for (const NodeKey& key : node_keys()) {
    if (!has_base_value(key)) continue;
    const std::string own = value_of(key, of_file);
    const std::string value = file_value(key, base);
    if (value == own || (key.file_is_minimum && merged(key, own, value) == own)) continue;
    if (key.field.set_number)
      key.field.set_number(of_file, number_in(key, value));
    else
      (void)key.field.set_text(of_file, value);
  }
  return of_file;
}

std::optional<std::string> merged(const Definition& key, std::string_view a, std::string_view b) {
  if (a == b) return std::string(a);
  switch (key.merge) {
    case Merge::largest: return std::string(rank_of(key, a) > rank_of(key, b) ? a : b);
    case Merge::smallest: return std::string(rank_of(key, a) < rank_of(key, b) ? a : b);
    case Merge::common: return common_elements(a, b);
    case Merge::none: break;
  }
  return std::nullopt;
}

std::string readable(const Definition& key, std::string_view value) {
  if (key.type.kind == Kind::text) return "\"" + excerpt(value) + "\"";
  if (key.type.kind != Kind::size && key.type.kind != Kind::duration) return std::string(value);
  const std::int64_t number = rank_of(key, value);
  if (number == kInt64Max) return "unlimited";
  if (key.type.kind == Kind::size) return format_size(number);
  return number > kMillisecondsMax ? std::string(value) : format_duration(number, key.type.unit);
}

}  // namespace esc::settings
