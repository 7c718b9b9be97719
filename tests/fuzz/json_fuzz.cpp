// Arbitrary bytes as the JSON of a request. What is taken apart here has the same parts for a library that
// reads JSON whole, and each part is JSON again.
#include <cstdlib>
#include <map>
#include <string_view>

#include "esc/json/json.h"
#include "esc/json/json_path.h"
#include "esc/json/json_view.h"

namespace esc::json {
namespace {

void require(bool condition) {
  if (!condition) std::abort();
}

void compare(const JsonView& view, const nlohmann::json& whole) {
  require(view.is_object() == whole.is_object() && view.is_array() == whole.is_array());
  if (whole.is_string()) require(view.string() == whole.get<std::string>());
  if (view.integer()) require(whole.is_number() && whole == *view.integer());
  const auto items = view.items();
  require(items.size() == (whole.is_array() ? whole.size() : 0));
  for (std::size_t i = 0; i < items.size(); ++i) compare(items[i], whole[i]);
  std::map<std::string, JsonView> members;         // the last one of a name counts
  std::map<std::string, std::string_view> fields;  // the first one that is not null leads somewhere
  for (const auto& [name, value] : view.members()) {
    members.insert_or_assign(name, value);
    if (value.text() != "null") fields.try_emplace(name, value.text());
  }
  for (const auto& [name, value] : fields) require(value_at(view.text(), JsonPath{.steps = {name}}) == value);
  require(members.size() == (whole.is_object() ? whole.size() : 0));
  for (const auto& [name, value] : members) {
    compare(value, whole.at(name));
    require(view.member(name).has_value() == !whole.at(name).is_null());
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto view = JsonView::parse(text)) {
    compare(*view, nlohmann::json::parse(text));
  } else {
    const JsonFault fault = fault_in(text);
    require(fault.at <= text.size() && !fault.why.empty());
  }
  // Events have any bytes.
  const bool found = any_value_at(text, *json_path("a.b"), [&text](std::string_view value) {
    require(value.data() > text.data() && value.data() + value.size() <= text.data() + text.size());
    return false;
  });
  require(!found);
  bool all_is_json = false;
  for (const JsonView& view : JsonView::parse_many(text, all_is_json))
    compare(view, nlohmann::json::parse(view.text()));
  return 0;
}

}  // namespace esc::json
