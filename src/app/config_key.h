// The keys of the configuration file, and the syntax of their values. The parser, the error messages,
// `--print-config` and the manual page all use these keys.
#pragma once

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "config_value.h"
#include "esc/app/config.h"
#include "esc/settings/key.h"

namespace esc::app {

using settings::Kind;
// The name of a key is its path, such as "tuning.wal.segment_bytes".
using ConfigKey = settings::Key<Config>;

inline constexpr std::size_t kTextBytesMax = 4096;

// Returns the keys in the order of the file.
[[nodiscard]] std::span<const ConfigKey> config_keys();

// Returns the key that has this standard name or old name, or null.
[[nodiscard]] const ConfigKey* find_config_key(std::string_view path);

// Returns the key's description for a reader of the file.
[[nodiscard]] std::string help_in_file(const ConfigKey& key);

// Describes the accepted values, for example "an integer from 1 to 64".
[[nodiscard]] std::string accepted_values(const ConfigKey& key);

// Sets one key. Numbers and booleans may be given as text, and choices are case-insensitive. The caller
// prefixes an error message with "key = value: ".
[[nodiscard]] Status set_key(Config& config, const ConfigKey& key, const RawValue& value);

// Returns the current value as TOML.
[[nodiscard]] std::string print_key(const Config& config, const ConfigKey& key);

// The same without the quotes around a string, for display.
[[nodiscard]] std::string unquoted_value(const Config& config, const ConfigKey& key);

// Returns `printed`, or a placeholder if the key is secret.
[[nodiscard]] std::string_view shown(const ConfigKey& key, std::string_view printed);

// Returns the error message for an unknown key, which suggests similar keys.
[[nodiscard]] std::string unknown_key_message(std::string_view path);

}  // namespace esc::app
