// What the tables of configuration keys share.
#pragma once

#include <initializer_list>
#include <vector>

#include "config_key.h"
#include "esc/settings/table.h"

// The name and the field of a key that is named after its member of Config.
#define ESC_KEY(member) #member, ESC_FIELD(Config, member)

namespace esc::app {

using settings::bytes_in;
using settings::count_in;
using settings::kBoolean;
using settings::kText;
using settings::micros_in;
using settings::millis_in;
using settings::one_of;

using ConfigKeys = std::vector<ConfigKey>;

// Returns a key that the module `settings` defines, because a dynamic setting can override it.
[[nodiscard]] ConfigKey dynamic_key(std::string_view path);

// These functions return their keys in the order of the file.
[[nodiscard]] ConfigKeys issuer_keys();
[[nodiscard]] ConfigKeys tuning_keys();

// Joins several tables.
[[nodiscard]] ConfigKeys joined_keys(std::initializer_list<ConfigKeys (*)()> tables);

}  // namespace esc::app
