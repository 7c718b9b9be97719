// The table of configuration keys, with the name, type, range and description of each. The parser, the error
// messages, `--print-config` and the manual page all use this table.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "config_value.h"
#include "esc/app/config.h"

namespace esc::app {

enum class KeyKind : std::uint8_t {
  boolean,
  count,
  size,
  duration,
  text,
  choice,
  address,
  cpu_list,
  node_list,
  listener_list,
  issuer_list
};

// One row of the table. The accessors are plain function pointers, so that the table is constant data.
struct ConfigKey {
  std::string_view path;  // the standard name, such as "tuning.wal.segment_bytes"
  KeyKind kind = KeyKind::text;
  std::int64_t low = 0;  // `low` and `high` are the inclusive range of a number, in the key's unit
  std::int64_t high = 0;
  std::int64_t unit_ns = 0;       // the unit of a duration
  bool may_be_unlimited = false;  // the key accepts -1 or "unlimited"
  bool secret = false;            // the value is never printed
  std::span<const std::string_view> choices{};
  std::string_view meaning;
  // Numbers, booleans (0 or 1) and choices (as an index) use the number accessors. All other kinds use the
  // text accessors.
  std::int64_t (*get_number)(const Config&) = nullptr;
  void (*set_number)(Config&, std::int64_t) = nullptr;
  std::string (*get_text)(const Config&) = nullptr;
  Status (*set_text)(Config&, std::string_view) = nullptr;
};

[[nodiscard]] std::span<const ConfigKey> config_keys();

// Returns the key that has this standard name or old name, or null.
[[nodiscard]] const ConfigKey* find_config_key(std::string_view path);

// Describes the accepted values, for example "an integer from 1 to 64".
[[nodiscard]] std::string accepted_values(const ConfigKey& key);

// Sets one key. Numbers and booleans may be given as text, and choices are case-insensitive. The caller
// prefixes an error message with "key = value: ".
[[nodiscard]] Status set_key(Config& config, const ConfigKey& key, const RawValue& value);

// Returns the current value as TOML.
[[nodiscard]] std::string print_key(const Config& config, const ConfigKey& key);

// Returns `printed`, or a placeholder if the key is secret.
[[nodiscard]] std::string_view shown(const ConfigKey& key, std::string_view printed);

// Returns the error message for an unknown key, which suggests similar keys.
[[nodiscard]] std::string unknown_key_message(std::string_view path);

}  // namespace esc::app
