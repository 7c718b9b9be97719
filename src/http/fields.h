// Reads and validates the members of a JSON object or the query parameters of a URL.
//
// A handler reads every field that it supports and then calls check(), which rejects unknown names and
// invalid values. If unknown names were ignored, the misspelling "valeu" would store a record without a
// value. An error in a JSON body includes the line and column.
//
//   Fields record(json, 422);
//   const auto partition = record.number("partition", 0, INT32_MAX);
//   if (const auto read = record.check(); !read) return std::unexpected(read.error());
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/json/json_view.h"
#include "esc/json/line_place.h"
#include "names.h"

namespace esc::http {

class Fields {
 public:
  // Reads a JSON object. `status` is the HTTP status for errors. `place` is the object's path, such as
  // "records[2]", and is empty at the top level. `begins` is the position of the parsed text in the body.
  Fields(const json::JsonView& object, unsigned status, std::string place = {}, json::LinePlace begins = {});
  // Reads query parameters. Proxies and browsers can add parameters of their own, so an unknown name is
  // rejected only if it looks like a misspelling of a known name.
  explicit Fields(const std::map<std::string, std::string>& query);
  // Returns a reader for a nested object. After reading the nested fields, pass that reader to take_error(),
  // so that check() also reports its errors.
  [[nodiscard]] Fields inner(const json::JsonView& object, const std::string& name) const;

  // These functions read an optional field. The result is empty if the field is missing, null or invalid.
  // Strings and numbers are interchangeable, as in Confluent's API. `name` must outlive this object.
  [[nodiscard]] std::optional<json::JsonView> any(std::string_view name);
  [[nodiscard]] std::optional<std::string> text(std::string_view name);
  [[nodiscard]] std::optional<std::int64_t> number(std::string_view name, std::int64_t low = 0,
                                                   std::int64_t high = INT64_MAX);
  [[nodiscard]] std::optional<bool> truth(std::string_view name);
  [[nodiscard]] std::vector<json::JsonView> list(std::string_view name);
  // These functions read a required field, and record an error if it is missing.
  [[nodiscard]] std::string needed_text(std::string_view name);
  [[nodiscard]] std::int64_t needed_number(std::string_view name, std::int64_t low = 0,
                                           std::int64_t high = INT64_MAX);
  [[nodiscard]] std::vector<json::JsonView> needed_list(std::string_view name);

  // Returns true if the field is present, even if it is null.
  [[nodiscard]] bool has(std::string_view name) const;
  // Declares fields that are accepted but ignored.
  void pass_over(std::initializer_list<std::string_view> names);
  // Records an error with the field's path and position. Only the first error is kept. If `code` is 0, the
  // HTTP status serves as the error code.
  void reject_field(std::string_view name, std::string_view why, int code = 0);
  void take_error(const Fields& inner);

  // Fails if a field is unknown or invalid. Call it after all fields have been read.
  [[nodiscard]] Outcome<void> check() const;
  // Works like check(), but also fails if the query `parameters` contain a field that belongs in the JSON
  // body. The handler would otherwise silently ignore that value.
  [[nodiscard]] Outcome<void> check(const std::map<std::string, std::string>& parameters) const;

 private:
  struct Field {
    std::string name;
    std::optional<json::JsonView> json;  // the value of a JSON member
    std::string parameter{};             // the value of a query parameter
    [[nodiscard]] bool null() const { return json && json->text() == "null"; }
    // Returns a string, number or boolean as text.
    [[nodiscard]] std::optional<std::string> written() const;
  };
  // Returns the last field with this name, or null if there is none.
  [[nodiscard]] const Field* find(std::string_view name) const;
  [[nodiscard]] const Field* ask(std::string_view name);
  [[nodiscard]] std::string path_of(std::string_view name) const;
  // Returns the value's position in the form " (line 1, column 40)".
  [[nodiscard]] std::string line_of(const json::JsonView& json) const;

  unsigned status_ = 400;
  std::string place_;
  json::LinePlace begins_;
  std::optional<json::JsonView> object_;  // unset for query parameters
  std::vector<Field> fields_;
  std::vector<std::string_view> known_;
  std::optional<ApiError> failure_;
};

}  // namespace esc::http
