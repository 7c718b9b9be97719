// Looks up a configuration key, and parses and prints its value.
#include "config_key.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <vector>

#include "esc/base/assert.h"
#include "esc/base/moment.h"
#include "esc/base/saved_text.h"
#include "esc/migration/setting_names.h"

namespace esc::app {
namespace {

// Parses a number, size or duration. Returns nullopt if the value is invalid.
std::optional<std::int64_t> number_of(const ConfigKey& key, const RawValue& value) {
  if (value.type == RawValue::Type::integer) return value.integer;
  if (value.type != RawValue::Type::text) return std::nullopt;
  std::string text = lower_case(strip_blanks(value.text));
  if (key.type.may_be_unlimited && (text == "unlimited" || text == "-1")) return -1;
  if (key.type.kind == Kind::size) return parse_amount(text);
  if (key.type.kind == Kind::duration) {
    if (const auto exact = parse_duration(text, key.type.unit)) return exact;
    const auto in_words = parse_length(text);  // "7 days"
    return in_words ? parse_duration(std::to_string(*in_words) + "ms", key.type.unit) : std::nullopt;
  }
  std::erase(text, '_');  // 1_000, as in TOML
  return parse_integer(text);
}

std::optional<std::int64_t> index_of(const ConfigKey& key, const RawValue& value) {
  if (key.type.kind == Kind::boolean && value.type == RawValue::Type::boolean) return value.boolean ? 1 : 0;
  if (value.type != RawValue::Type::text) return std::nullopt;
  const std::span<const std::string_view> words = key.type.choices;
  const auto at = std::ranges::find(words, lower_case(strip_blanks(value.text)));
  if (at == words.end()) return std::nullopt;
  return at - words.begin();
}

Status not_accepted(const ConfigKey& key, std::string_view why) {
  return fail(Errc::invalid_argument, fmt::format("{}; accepted: {}", why, accepted_values(key)));
}

}  // namespace

const ConfigKey* find_config_key(std::string_view path) {
  const auto keys = config_keys();
  const auto key = std::ranges::find(keys, migration::standard_setting_name(path), &ConfigKey::name);
  return key == keys.end() ? nullptr : &*key;
}

std::string help_in_file(const ConfigKey& key) {
  const std::string_view default_for = key.scope == settings::Scope::topic   ? "Default for topics. "
                                       : key.scope == settings::Scope::group ? "Default for consumer groups. "
                                                                             : "";
  return fmt::format("{}{}{}", default_for, key.help, key.help.ends_with('.') ? "" : ".");
}

std::string unknown_key_message(std::string_view path) {
  if (migration::standard_setting_name(path) == "kafka.when_isolated")
    return "unknown key; this is a dynamic setting, so run esctl config set kafka.when_isolated=serve";
  if (path != lower_case(path))
    return fmt::format("unknown key; keys and sections are in lower case: {}", lower_case(path));
  std::vector<std::string_view> names;
  for (const ConfigKey& key : config_keys()) names.push_back(key.name);
  const std::string near = did_you_mean(path, names);
  if (!near.empty()) return fmt::format("unknown key; did you mean {}?", near);
  return "unknown key; escd --print-config lists every key";
}

std::string accepted_values(const ConfigKey& key) {
  const std::string_view or_unlimited = key.type.may_be_unlimited ? ", or \"unlimited\"" : "";
  switch (key.type.kind) {
    case Kind::boolean: return "true, false";
    case Kind::count: return fmt::format("an integer from {} to {}", key.type.min, key.type.max);
    case Kind::size:
      return fmt::format("a size from {} to {} such as \"64MiB\" (units {}) or an integer number of bytes{}",
                         format_size(key.type.min), format_size(key.type.max), kSizeUnits, or_unlimited);
    case Kind::duration:
      return fmt::format("a duration from {} to {} such as \"10ms\" (units {}) or an integer number of {}{}",
                         format_duration(key.type.min, key.type.unit),
                         format_duration(key.type.max, key.type.unit), kDurationUnits,
                         key.type.unit == kMillisecond ? "milliseconds" : "microseconds", or_unlimited);
    case Kind::text: return fmt::format("a string of at most {} characters", kTextBytesMax);
    case Kind::choice: return fmt::format("\"{}\"", fmt::join(key.type.choices, "\", \""));
    case Kind::address: return "\"HOST:PORT\" such as \"127.0.0.1:9092\" or \"[::1]:9092\"";
    case Kind::cpu_list: return "a list of CPU numbers such as \"2-5,8\", or \"\"";
    case Kind::listener_list:
      return "tables such as { name = \"secure\", listen = \"0.0.0.0:9093\", advertise = \"10.0.0.1:9093\", "
             "tls = true, require_authentication = true }, or on the command line "
             "\"secure=0.0.0.0:9093/10.0.0.1:9093/tls/require_authentication\"";
    case Kind::issuer_list:
      return R"(tables such as [{ name = "partner", issuer = "https://id.example", audience = "events" }])";
    case Kind::node_list:
      return "tables such as { id = 1, peer = \"10.0.0.1:9192\", kafka = \"10.0.0.1:9092\" }, or on the "
             "command line \"1=10.0.0.1:9192/10.0.0.1:9092,2=...\"";
    case Kind::real:
    case Kind::list: break;
  }
  ESC_UNREACHABLE("key kind");
}

Status set_key(Config& config, const ConfigKey& key, const RawValue& value) {
  config.written_keys.push_back(key.name);
  switch (key.type.kind) {
    case Kind::count:
    case Kind::size:
    case Kind::duration: {
      const auto number = number_of(key, value);
      if (!number) return not_accepted(key, "invalid value");
      if (key.name == "node.id" && *number == 0) return not_accepted(key, kWhyNoNodeZero);
      if (!key.type.accepts(*number)) return not_accepted(key, "out of range");
      key.field.set_number(config, *number);
      return {};
    }
    case Kind::boolean:
    case Kind::choice: {
      const auto index = index_of(key, value);
      if (!index) return not_accepted(key, "invalid value");
      key.field.set_number(config, *index);
      return {};
    }
    case Kind::text:
    case Kind::address:
    case Kind::cpu_list:
    case Kind::listener_list:
    case Kind::issuer_list:
    case Kind::node_list: {
      if (value.type != RawValue::Type::text) return not_accepted(key, "not a quoted string");
      if (key.type.kind == Kind::text && value.text.size() > kTextBytesMax) {
        return not_accepted(key, "too long");
      }
      if (value.text.find('\0') != std::string::npos) return not_accepted(key, "contains a zero byte");
      auto status =
          key.field.set_text(config, key.type.kind == Kind::text ? value.text : strip_blanks(value.text));
      if (!status) return not_accepted(key, status.error().message);
      return {};
    }
    case Kind::real:
    case Kind::list: break;
  }
  ESC_UNREACHABLE("key kind");
}

std::string print_key(const Config& config, const ConfigKey& key) {
  switch (key.type.kind) {
    case Kind::boolean: return key.field.number(config) != 0 ? "true" : "false";
    case Kind::count: return std::to_string(key.field.number(config));
    case Kind::choice:
      return toml_quoted(key.type.choices[static_cast<std::size_t>(key.field.number(config))]);
    case Kind::size:
    case Kind::duration: {
      const std::int64_t value = key.field.number(config);
      if (key.type.may_be_unlimited && value == -1) return "\"unlimited\"";
      return toml_quoted(key.type.kind == Kind::size ? format_size(value)
                                                     : format_duration(value, key.type.unit));
    }
    case Kind::text:
    case Kind::address:
    case Kind::cpu_list: {
      if (!key.is_secret) return toml_quoted(key.field.text(config));
      // A secret that was read from a file is represented only by cluster.secret_file.
      const bool show = !key.field.text(config).empty() && config.cluster.secret_file.empty();
      return toml_quoted(show ? shown(key, {}) : "");
    }
    case Kind::listener_list:
    case Kind::issuer_list:
    case Kind::node_list: return key.field.text(config);
    case Kind::real:
    case Kind::list: break;
  }
  ESC_UNREACHABLE("key kind");
}

std::string unquoted_value(const Config& config, const ConfigKey& key) {
  std::string value = print_key(config, key);
  const bool quoted = value.size() >= 2 && value.front() == '"' && value.back() == '"';
  return quoted ? value.substr(1, value.size() - 2) : value;
}

std::string_view shown(const ConfigKey& key, std::string_view printed) {
  return key.is_secret ? "(not shown)" : printed;
}

}  // namespace esc::app
