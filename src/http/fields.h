// What a request says: the members of a JSON object, or the parameters of an address.
//
// Who reads them asks for each that there may be. The others are slips of the pen and refused by their names,
// like values of the wrong kind: passed over, "valeu" would store an event without a value. Of a body, its
// line and column are told, too.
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
  // Refuses with this status (api_error.h). `place` is where the object stands, "records[2]"; empty: it is
  // all. `begins`: where the text does that it was parsed from.
  Fields(const json::JsonView& object, unsigned status, std::string place = {}, json::LinePlace begins = {});
  // Proxies and browsers add parameters of their own: only what is nearly a known one is refused.
  explicit Fields(const std::map<std::string, std::string>& query);
  // An object in this one.
  [[nodiscard]] Fields inner(const json::JsonView& object, const std::string& name) const;

  // Names outlive this. Nothing: it is missing, null, or refused. Text and numbers may stand for each other,
  // as in Confluent's API.
  [[nodiscard]] std::optional<json::JsonView> any(std::string_view name);
  [[nodiscard]] std::optional<std::string> text(std::string_view name);
  [[nodiscard]] std::optional<std::int64_t> number(std::string_view name, std::int64_t low = 0,
                                                   std::int64_t high = INT64_MAX);
  [[nodiscard]] std::optional<bool> truth(std::string_view name);
  [[nodiscard]] std::vector<json::JsonView> list(std::string_view name);
  // Refused when they are missing.
  [[nodiscard]] std::string needed_text(std::string_view name);
  [[nodiscard]] std::int64_t needed_number(std::string_view name, std::int64_t low = 0,
                                           std::int64_t high = INT64_MAX);
  [[nodiscard]] std::vector<json::JsonView> needed_list(std::string_view name);

  // There, if only as null.
  [[nodiscard]] bool has(std::string_view name) const;
  // There may be such fields, and they mean nothing here.
  void pass_over(std::initializer_list<std::string_view> names);
  // "headers[0].value is no base64 (line 1, column 40)"; the first trouble is told. `code`: unless it is the
  // status.
  void reject_field(std::string_view name, std::string_view why, int code = 0);
  void take_error(const Fields& inner);

  // When all was asked for.
  [[nodiscard]] Outcome<void> check() const;
  // The same for a body. A field that stands among the parameters of the address would be passed over.
  [[nodiscard]] Outcome<void> check(const std::map<std::string, std::string>& parameters) const;

 private:
  struct Field {
    std::string name;
    std::optional<json::JsonView> json;  // of an object
    std::string parameter{};             // of an address
    [[nodiscard]] bool null() const { return json && json->text() == "null"; }
    // Text, or what is written like it: a number, true, false.
    [[nodiscard]] std::optional<std::string> written() const;
  };
  [[nodiscard]] const Field* find(std::string_view name) const;  // the last one counts
  [[nodiscard]] const Field* ask(std::string_view name);
  [[nodiscard]] std::string path_of(std::string_view name) const;
  // " (line 1, column 40)"; nothing in an address.
  [[nodiscard]] std::string line_of(const json::JsonView& json) const;

  unsigned status_ = 400;
  std::string place_;
  json::LinePlace begins_;
  std::optional<json::JsonView> object_;  // nothing: these are parameters
  std::vector<Field> fields_;
  std::vector<std::string_view> known_;
  std::optional<ApiError> failure_;
};

}  // namespace esc::http
