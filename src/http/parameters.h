// Reads the parameters and body fields that several routes share. An invalid value is recorded in the Fields.
#pragma once

#include <cstdint>
#include <set>
#include <string_view>

#include "esc/async_client/read.h"
#include "esc/base/point.h"
#include "esc/search/records.h"
#include "fields.h"

namespace esc::http {

// The default is read_committed. `code` is the error code for an invalid value.
[[nodiscard]] client::Isolation wanted_isolation(Fields& fields, std::string_view name, int code = 0);
// Returns `otherwise` if the parameter is missing.
[[nodiscard]] Point wanted_point(Fields& query, std::string_view name, Point otherwise);
// Reads the list "partitions". An empty result stands for all partitions.
[[nodiscard]] std::set<std::int32_t> wanted_partitions(Fields& fields);
[[nodiscard]] search::RecordFilter wanted_filter(Fields& query);
[[nodiscard]] search::RecordDisplay wanted_look(Fields& query);
// Reads a record's list "headers". Each header has its name in the member `name`.
[[nodiscard]] async_client::Headers headers_of(Fields& record, std::string_view name);

}  // namespace esc::http
