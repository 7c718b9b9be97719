// Parses and prints values in the syntax of the Kafka APIs, which the catalog also stores. `Values` is
// TopicSettings, GroupSettings or NodeSettings.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "esc/base/result.h"
#include "esc/settings/key.h"

namespace esc::settings {

// Validates `value`, which must be trimmed, and stores it if the key has an effect. An error message names
// the key, the value and the accepted values.
template <class Values>
[[nodiscard]] Status set_value(const Key<Values>& key, Values& values, std::string_view value);

template <class Values>
[[nodiscard]] std::string value_of(const Key<Values>& key, const Values& values);

// Describes the values of an integer, a boolean or a choice, for example "a whole number from 1 to 32".
[[nodiscard]] std::string accepted_values(const Type& type);

[[nodiscard]] std::string_view trimmed(std::string_view text);
// Splits a comma-separated list. Returns at least one element, which may be empty.
[[nodiscard]] std::vector<std::string_view> words_of(std::string_view list);

}  // namespace esc::settings
