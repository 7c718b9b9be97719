// The rule for the names of topics.
#pragma once

#include <string_view>

namespace esc::catalog {

// Returns the reason why a topic name is invalid, or null if it is valid. As in Kafka, a name has 1 to 249
// characters from [a-zA-Z0-9._-] and is not "." or "..".
[[nodiscard]] const char* topic_name_problem(std::string_view name);

}  // namespace esc::catalog
