// Reads the parameters and body fields that several routes share. If a value is invalid, these functions
// record an error in their Fields argument, and Fields::check() returns it.
#pragma once

#include <cstdint>
#include <set>
#include <string_view>

#include "esc/async_client/read.h"
#include "esc/base/point.h"
#include "esc/search/records.h"
#include "fields.h"

namespace esc::http {

// Reads an isolation level from the field `name`. The default is read_committed. `code` is the error code for
// an invalid value.
[[nodiscard]] client::Isolation wanted_isolation(Fields& fields, std::string_view name, int code = 0);
// Reads a position in a partition, such as an offset or a time, from the parameter `name`. Returns
// `otherwise` if the parameter is missing or invalid.
[[nodiscard]] Point wanted_point(Fields& query, std::string_view name, Point otherwise);
// Reads the list "partitions". An empty result stands for all partitions.
[[nodiscard]] std::set<std::int32_t> wanted_partitions(Fields& fields);
[[nodiscard]] search::RecordFilter wanted_filter(Fields& query);
[[nodiscard]] search::RecordDisplay wanted_look(Fields& query);
// Reads the "headers" list of a record. Each header is a JSON object. The argument `name` selects the JSON
// member that holds the header's name.
[[nodiscard]] async_client::Headers headers_of(Fields& record, std::string_view name);

}  // namespace esc::http
