// Parses TOML and passes the values to set_key(). No other file includes toml++, which is slow to compile.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <toml++/toml.h>

#include <algorithm>
#include <map>
#include <optional>
#include <sstream>
#include <vector>

#include "config_key.h"
#include "config_listeners.h"
#include "config_oauth.h"
#include "esc/base/saved_text.h"
#include "esc/migration/setting_names.h"

namespace esc::app {
namespace {

constexpr std::size_t kConfigBytesMax = 1 << 20;  // a larger file is probably the wrong file
constexpr std::size_t kProblemsMax = 20;          // the number of problems reported at once

std::string printed(const toml::node& node) {
  std::ostringstream out;
  if (const auto* text = node.as_string()) {
    out << toml_quoted(text->get());
  } else if (const auto* integer = node.as_integer()) {
    out << integer->get();
  } else if (const auto* boolean = node.as_boolean()) {
    out << (boolean->get() ? "true" : "false");
  } else if (const auto* real = node.as_floating_point()) {
    out << real->get();
  } else {
    out << "(" << node.type() << ")";
  }
  std::string text = out.str();
  if (text.size() > 80) text = text.substr(0, 77) + "...";
  return text;
}

RawValue raw_value(const toml::node& node) {
  RawValue raw{.printed = printed(node)};
  if (const auto* text = node.as_string()) {
    raw.type = RawValue::Type::text;
    raw.text = text->get();
  } else if (const auto* integer = node.as_integer()) {
    raw.type = RawValue::Type::integer;
    raw.integer = integer->get();
  } else if (const auto* boolean = node.as_boolean()) {
    raw.type = RawValue::Type::boolean;
    raw.boolean = boolean->get();
  }
  return raw;
}

std::string two_values_message(std::string_view key) {
  return fmt::format("{} and its old name {} have different values; remove one of them", key,
                     migration::stored_setting_name(key));
}

// Mechanisms may be an array of names. Returns them as one text, or nothing if `node` is no such array.
std::optional<std::string> mechanisms_in_one_line(const toml::node& node) {
  const auto* names = node.as_array();
  if (names == nullptr) return std::nullopt;
  if (names->empty()) return "none";
  std::string text;
  for (const toml::node& name : *names) {
    if (!name.is_string() || name.as_string()->get().empty()) return std::nullopt;
    text += (text.empty() ? "" : ",") + name.as_string()->get();
  }
  return text;
}

std::unexpected<Error> malformed(std::string why) {
  return fail(Errc::invalid_argument, std::move(why));
}

// Converts an entry of cluster.nodes to its one-line form. parse_cluster_nodes() validates the values.
Result<std::string> node_in_one_line(const toml::table& entry) {
  for (const auto& [name, node] : entry) {
    if (name.str() != "id" && name.str() != "peer" && name.str() != "kafka")
      return malformed(fmt::format("unknown key {}", name.str()));
  }
  auto id = entry["id"].value_exact<std::int64_t>();
  if (const auto* quoted = entry.get_as<std::string>("id")) id = parse_integer(quoted->get());
  if (!id) return malformed("id is missing or not an integer");
  const auto* peer = entry.get_as<std::string>("peer");
  if (peer == nullptr) return malformed("peer is missing or not a quoted string");
  const auto* kafka = entry.get_as<std::string>("kafka");
  if (kafka == nullptr) return malformed("kafka is missing or not a quoted string");
  return fmt::format("{}={}/{}", *id, peer->get(), kafka->get());
}

// Converts an entry of kafka.listeners to its one-line form. parse_listeners() validates the values.
Result<std::string> listener_in_one_line(const toml::table& entry) {
  const auto* name = entry.get_as<std::string>("name");
  if (name == nullptr) return malformed("name is missing or not a quoted string");
  const auto* listen = entry.get_as<std::string>("listen");
  if (listen == nullptr) return malformed("listen is missing or not a quoted string");
  std::string text = fmt::format("{}={}", name->get(), listen->get());
  for (const auto& [key, node] : entry) {
    if (key.str() == "name" || key.str() == "listen") continue;
    const bool is_word = is_listener_flag(key.str());
    if (is_word && node.is_boolean()) {
      const std::string_view standard = migration::standard_setting_name(key.str());
      const bool is_set = node.as_boolean()->get();
      if (entry[standard].value_or(is_set) != is_set) return malformed(two_values_message(standard));
      if (is_set) text += "/" + std::string(key.str());
    } else if (is_listener_text_key(key.str()) && node.is_string()) {
      text += listener_setting(key.str(), node.as_string()->get());
    } else if (const auto names = mechanisms_in_one_line(node); names && key.str() == "mechanisms") {
      text += listener_setting(key.str(), *names);
    } else if (key.str() == "advertise" && node.is_string()) {
      text += "/" + node.as_string()->get();
    } else if (key.str() == "advertise" && node.is_table()) {
      for (const auto& [id, address] : *node.as_table()) {
        if (!address.is_string())
          return malformed(fmt::format("advertise: {} is not a quoted string", id.str()));
        text += fmt::format("/{}@{}", id.str(), address.as_string()->get());
      }
    } else {
      const bool known = is_word || key.str() == "advertise" || is_listener_text_key(key.str());
      return malformed((known ? "invalid value for " : "unknown key ") + std::string(key.str()));
    }
  }
  return text;
}

Result<oauth::IssuerConfig> read_issuer(const toml::table& entry) {
  oauth::IssuerConfig issuer{.name = {}, .is_listed = true};
  for (const auto& [name, node] : entry) {
    if (const Status status = set_issuer_key(issuer, name.str(), raw_value(node)); !status)
      return malformed(fmt::format("{}: {}", name.str(), status.error().message));
  }
  if (issuer.name.empty()) return malformed("name is missing");
  return issuer;
}

// Reads an array of tables.
template <class T>
Result<std::vector<T>> read_entries(const toml::array& entries, Result<T> (*read)(const toml::table&)) {
  std::vector<T> values;
  for (const toml::node& entry : entries) {
    Result<T> value = entry.is_table() ? read(*entry.as_table()) : malformed("not a table");
    if (!value) return malformed(fmt::format("entry {}: {}", values.size() + 1, value.error().message));
    values.push_back(*std::move(value));
  }
  return values;
}

// Returns true if `path` names a section.
bool is_section(std::string_view path) {
  return std::ranges::any_of(config_keys(), [&](const ConfigKey& key) {
    return key.name.size() > path.size() && key.name.starts_with(path) && key.name[path.size()] == '.';
  });
}

std::string_view line_of(std::string_view text, std::uint32_t number) {
  for (; number > 1 && text.find('\n') != std::string_view::npos; --number)
    text.remove_prefix(text.find('\n') + 1);
  return text.substr(0, text.find('\n'));
}

// Returns a hint if the line has a common TOML mistake.
std::string hint(std::string_view line) {
  const std::size_t end = line.find(']');
  const std::size_t rest = end == std::string_view::npos ? end : line.find_first_not_of(" \t\r", end + 1);
  if (line.starts_with('[') && rest != std::string_view::npos && line[rest] != '#')
    return fmt::format("; put {} on its own line, and its keys on the following lines",
                       line.substr(0, end + 1));
  const std::size_t value = line.find('=');
  const std::size_t first =
      value == std::string_view::npos ? value : line.find_first_not_of(" \t", value + 1);
  constexpr std::string_view kPlain = "\"'[{";
  if (first != std::string_view::npos && kPlain.find(line[first]) == std::string_view::npos)
    return "; strings must be quoted: key = \"text\"";
  return {};
}

class Reader {
 public:
  Reader(Config& config, std::string_view origin) : config_(config), origin_(origin) {}

  void read(const toml::table& table, const std::string& prefix) {
    for (const auto& [name, node] : table) {
      const std::string path =
          prefix.empty() ? std::string(name.str()) : prefix + "." + std::string(name.str());
      if (is_section(path)) {
        const auto* section = node.as_table();
        if (section != nullptr) {
          read(*section, path);
        } else {
          problem(node, fmt::format("{} = {}: this is a section; write [{}] and its keys below", path,
                                    printed(node), path));
        }
        continue;
      }
      read_key(path, node);
    }
  }

  [[nodiscard]] Status status() {
    if (problems_.empty()) return {};
    // toml++ iterates in name order, but problems are reported in line order.
    std::ranges::stable_sort(problems_, {}, [](const auto& problem) { return problem.first; });
    std::string message;
    for (std::size_t i = 0; i < problems_.size() && i < kProblemsMax; ++i) {
      if (i > 0) message += '\n';
      message += problems_[i].second;
    }
    if (problems_.size() > kProblemsMax)
      message += fmt::format("\n(and {} more)", problems_.size() - kProblemsMax);
    return fail(Errc::invalid_argument, std::move(message));
  }

 private:
  void read_key(const std::string& path, const toml::node& node) {
    const ConfigKey* const key = find_config_key(path);
    if (key == nullptr) {
      problem(node, fmt::format("{}: {}", path, unknown_key_message(path)));
      return;
    }
    if (key->type.kind == Kind::issuer_list && node.is_array()) {
      auto issuers = read_entries(*node.as_array(), read_issuer);
      if (!issuers) return problem(node, fmt::format("{}: {}", path, issuers.error().message));
      config_.oauth.issuers = std::move(*issuers);
      return;
    }
    RawValue value = raw_value(node);
    const bool is_list = key->type.kind == Kind::node_list || key->type.kind == Kind::listener_list;
    if (const auto* entries = node.as_array(); entries != nullptr && is_list) {
      const auto lines =
          read_entries(*entries, key->type.kind == Kind::node_list ? node_in_one_line : listener_in_one_line);
      if (!lines)
        return problem(
            node, fmt::format("{}: {}; accepted: {}", path, lines.error().message, accepted_values(*key)));
      value.type = RawValue::Type::text;
      value.text = fmt::format("{}", fmt::join(*lines, ","));
    }
    if (auto names = mechanisms_in_one_line(node); names && path == "kafka.mechanisms") {
      value.type = RawValue::Type::text;
      value.text = std::move(*names);
    }
    if (auto status = set_key(config_, *key, value); !status) {
      problem(node, fmt::format("{} = {}: {}", path, shown(*key, value.printed), status.error().message));
      return;
    }
    // The text may set a renamed key under both of its names.
    const std::string now = print_key(config_, *key);
    if (values_.try_emplace(key->name, now).first->second != now)
      problem(node, two_values_message(key->name));
  }

  void problem(const toml::node& node, std::string_view what) {
    const auto line = node.source().begin.line;
    problems_.emplace_back(line, fmt::format("{}:{}: {}", origin_, line, what));
  }

  Config& config_;
  std::string_view origin_;
  std::map<std::string_view, std::string> values_;  // by standard name
  std::vector<std::pair<std::uint32_t, std::string>> problems_;
};

}  // namespace

Result<std::vector<oauth::IssuerConfig>> parse_issuers(std::string_view text) {
  try {
    const toml::table table = toml::parse(fmt::format("issuers = {}", text.empty() ? "[]" : text));
    const toml::array* const entries = table["issuers"].as_array();
    if (entries == nullptr) return fail(Errc::invalid_argument, "not an array");
    return read_entries(*entries, read_issuer);
  } catch (const toml::parse_error& error) {
    return fail(Errc::invalid_argument, fmt::format("not valid TOML: {}", error.description()));
  }
}

Status apply_config_text(Config& config, std::string_view toml_text, std::string_view origin) {
  if (toml_text.size() > kConfigBytesMax) {
    return fail(Errc::too_large, fmt::format("{}: {} bytes is too long for a configuration (at most {})",
                                             origin, toml_text.size(), kConfigBytesMax));
  }
  const auto text = decode_saved_text(toml_text);
  if (!text) return fail(Errc::invalid_argument, fmt::format("{}: {}", origin, text.error()));
  toml::table table;
  try {
    table = toml::parse(*text);
  } catch (const toml::parse_error& error) {
    const auto line = error.source().begin.line;
    return fail(Errc::invalid_argument, fmt::format("{}:{}: not valid TOML: {}{}", origin, line,
                                                    error.description(), hint(line_of(*text, line))));
  }
  // Work on a copy, so that an error leaves the configuration unchanged.
  Config changed = config;
  Reader reader(changed, origin);
  reader.read(table, "");
  if (auto status = reader.status(); !status) return status;
  config = std::move(changed);
  return {};
}

}  // namespace esc::app
