// Maps the names of dynamic settings, which follow Kafka, to the keys of the configuration file.
#pragma once

#include <string>
#include <string_view>

namespace esc::catalog {

// Returns the file's key for a dynamic setting, such as "topics.default_partitions" for "num.partitions".
// Returns an empty string if there is none.
[[nodiscard]] std::string_view file_key_of(std::string_view setting);
// Converts the value of a dynamic setting to the unit of the file's key.
[[nodiscard]] std::string file_value_of(std::string_view setting, std::string_view value);

}  // namespace esc::catalog
