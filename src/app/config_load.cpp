// Merges the sources in their order: defaults, profile, file, environment, command line.
#include <fcntl.h>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>

#include "config_key.h"
#include "esc/app/config.h"
#include "esc/base/saved_text.h"

namespace esc::app {
namespace {

constexpr std::size_t kFileBytesMax = 16 * kMiB;

// Also reads pipes, so that --config <(...) works.
Result<std::string> read_file(const std::string& path, std::string_view what) {
  const auto reject = [&](int error) {
    std::string_view fix;
    if (error == EISDIR) fix = "; specify a file, not a directory";
    if (error == EACCES) fix = "; make it readable by the user that runs escd";
    return fail(errc_from_errno(error),
                fmt::format("{} {} cannot be read: {}{}", what, path, std::strerror(error), fix));
  };
  const int file = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (file < 0) return reject(errno);
  std::string text;
  std::array<char, 16384> part{};
  ssize_t bytes = 0;
  while ((bytes = ::read(file, part.data(), part.size())) > 0 || (bytes < 0 && errno == EINTR)) {
    if (bytes > 0) text.append(part.data(), static_cast<std::size_t>(bytes));
    if (text.size() > kFileBytesMax) break;  // the parser rejects a text of this size
  }
  const int error = errno;
  ::close(file);
  if (bytes < 0) return reject(error);
  return text;
}

// Applies a profile. It may set only tuning keys, and no addresses or directories.
Status apply_profile(Config& config, const std::string& name) {
  std::string text;
  std::string origin;
  if (names_profile_file(name)) {
    auto file = read_file(name, "profile");
    if (!file) return std::unexpected(file.error());
    text = std::move(*file);
    origin = name;
  } else if (const auto builtin = builtin_profile(name)) {
    text = *builtin;
    origin = fmt::format("profile {}", name);
  } else {
    return fail(Errc::invalid_argument,
                fmt::format("profile = {}: unknown; accepted: {}, or a path that ends in .toml",
                            toml_quoted(name), fmt::join(builtin_profile_names(), ", ")));
  }
  const Config before = config;
  if (auto status = apply_config_text(config, text, origin); !status) return status;
  for (const ConfigKey& key : config_keys()) {
    const bool tunes = key.name.starts_with("tuning.") || key.name == "raft_groups";
    if (!tunes && print_key(before, key) != print_key(config, key)) {
      return fail(Errc::invalid_argument,
                  fmt::format("{}: {} cannot be set by a profile; put it into the configuration file", origin,
                              key.name));
    }
  }
  return {};
}

// Returns the profile that a file selects, which must be applied before the rest of that file.
Result<std::string> profile_named_in(const std::string& text, const std::string& origin) {
  Config probe;
  probe.profile.clear();
  if (auto status = apply_config_text(probe, text, origin); !status) return std::unexpected(status.error());
  return probe.profile;
}

Status apply_override(Config& config, const Override& setting) {
  const ConfigKey* const key = find_config_key(setting.key);
  if (key == nullptr) {
    return fail(Errc::invalid_argument,
                fmt::format("{}: {}: {}", setting.origin, setting.key, unknown_key_message(setting.key)));
  }
  RawValue value{.type = RawValue::Type::text, .text = setting.value, .printed = toml_quoted(setting.value)};
  if (auto status = set_key(config, *key, value); !status) {
    return fail(Errc::invalid_argument, fmt::format("{} ({}) = {}: {}", setting.origin, key->name,
                                                    shown(*key, value.printed), status.error().message));
  }
  return {};
}

// Does nothing if `file` is empty.
Status read_secret(const std::string& file, const std::string& key, std::string& secret) {
  if (file.empty()) return {};
  auto text = read_file(file, key);
  if (!text) return std::unexpected(text.error());
  while (!text->empty() && (text->back() == '\n' || text->back() == '\r')) text->pop_back();
  if (text->empty())
    return fail(
        Errc::invalid_argument,
        fmt::format("{} = {}: the file is empty; write the cluster secret to it", key, toml_quoted(file)));
  secret = std::move(*text);
  return {};
}

// Derives the defaults that depend on [cluster], and reads the secret files.
Status complete_cluster(Config& config, bool with_secrets) {
  ClusterConfig& cluster = config.cluster;
  if (!cluster.configured()) return {};
  if (const ClusterNode* own = cluster.find(config.node.id); own != nullptr && !config.kafka.listen_is_set) {
    config.kafka.listen = own->kafka;
  }
  if (!with_secrets) return {};
  if (!cluster.secret_file.empty() && !cluster.secret.empty()) {
    return fail(Errc::invalid_argument,
                "cluster.secret and cluster.secret_file are both set: remove one of them");
  }
  if (Status status = read_secret(cluster.secret_file, "cluster.secret_file", cluster.secret); !status)
    return status;
  return read_secret(cluster.previous_secret_file, "cluster.previous_secret_file", cluster.previous_secret);
}

}  // namespace

bool names_profile_file(std::string_view profile) {
  return profile.contains('/') || profile.ends_with(".toml");
}

Result<Config> load_config(const ConfigSources& sources) {
  Config config;
  std::string file_text;
  std::string profile = config.profile;
  if (sources.config_file) {
    auto text = read_file(*sources.config_file, "configuration file");
    if (!text) return std::unexpected(text.error());
    file_text = std::move(*text);
    auto named = profile_named_in(file_text, *sources.config_file);
    if (!named) return std::unexpected(named.error());
    if (!named->empty()) profile = *named;
  }
  for (const Override& setting : sources.overrides) {
    if (setting.key == "profile") profile = setting.value;
  }
  if (sources.profile) profile = *sources.profile;
  if (!names_profile_file(profile)) profile = lower_case(strip_blanks(profile));
  if (auto status = apply_profile(config, profile); !status) return std::unexpected(status.error());
  if (sources.config_file) {
    if (auto status = apply_config_text(config, file_text, *sources.config_file); !status) {
      return std::unexpected(status.error());
    }
  }
  for (const Override& setting : sources.overrides) {
    if (auto status = apply_override(config, setting); !status) return std::unexpected(status.error());
  }
  config.profile = profile;
  config.source_warnings = sources.warnings;
  if (config.wal_dir.empty()) config.wal_dir = config.data_dir;
  if (auto status = complete_cluster(config, !sources.only_for_tuning); !status)
    return std::unexpected(status.error());
  if (sources.only_for_tuning) return config;
  // Printing the defaults does not require a data directory.
  const bool without_data = sources.only_shown && config.data_dir.empty();
  if (without_data) config.data_dir = "/";
  if (auto status = validate(config); !status) return std::unexpected(status.error());
  if (without_data) config.data_dir.clear();
  return config;
}

std::string format_config(const Config& config, const std::vector<ChangedSetting>& changed) {
  Config held = config;
  for (const ChangedSetting& setting : changed)
    (void)apply_override(held, {.key = setting.key, .value = setting.value, .origin = setting.name});
  std::string text;
  std::string section;
  for (const ConfigKey& key : config_keys()) {
    const std::size_t dot = key.name.rfind('.');
    const std::string_view parent =
        dot == std::string_view::npos ? std::string_view{} : key.name.substr(0, dot);
    if (parent != section) {
      section = parent;
      text += fmt::format("\n[{}]\n", section);
    }
    const std::string_view name = key.name.substr(parent.empty() ? 0 : dot + 1);
    text += fmt::format("# {}\n# Accepts {}.\n", help_in_file(key), accepted_values(key));
    const auto setting = std::ranges::find(changed, key.name, &ChangedSetting::key);
    const bool is_dynamic = setting != changed.end() && setting->is_dynamic;
    // A written value may be an edit that waits for a restart.
    const bool shows_own = !is_dynamic && std::ranges::contains(config.written_keys, key.name);
    if (is_dynamic) {
      text += fmt::format(
          "# Overridden by a dynamic setting (see esctl config show {}); the static value is {}.\n",
          setting->name, print_key(config, key));
    } else if (print_key(held, key) != print_key(config, key)) {
      text += fmt::format("# The running node has {}.\n", print_key(held, key));
    }
    text += fmt::format("{} = {}\n", name, print_key(shows_own ? config : held, key));
  }
  return text;
}

topo::PlacementRequest placement_request(const Config& config) {
  return {.cores = config.tuning.cores,
          .pin = config.tuning.pin,
          .idle = config.tuning.idle,
          .cpu_list = config.tuning.cpu_list,
          .housekeeping_cpus = config.tuning.housekeeping_cpu_list};
}

}  // namespace esc::app
