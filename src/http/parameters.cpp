#include "parameters.h"

#include <fmt/format.h>

#include <ranges>
#include <utility>

#include "esc/base/base64.h"
#include "esc/base/text.h"
#include "esc/base/wall_clock.h"

namespace esc::http {
namespace {

constexpr std::size_t kShownPointMax = 100;  // bytes of input that an error message quotes
constexpr std::size_t kFieldsMax = 20;

}  // namespace

client::Isolation wanted_isolation(Fields& fields, std::string_view name, int code) {
  const auto isolation = client::isolation_named(fields.text(name).value_or("read_committed"));
  if (!isolation) fields.reject_field(name, "must be read_committed or read_uncommitted", code);
  return isolation.value_or(client::Isolation::read_committed);
}

Point wanted_point(Fields& query, std::string_view name, Point otherwise) {
  const auto text = query.text(name);
  if (!text) return otherwise;
  const auto point = Point::parse(*text, wall_ms());
  if (!point)
    query.reject_field(name, fmt::format("must be {}, not {}", Point::kForms, cut(*text, kShownPointMax)));
  return point.value_or(otherwise);
}

std::set<std::int32_t> wanted_partitions(Fields& fields) {
  std::set<std::int32_t> partitions;
  for (const json::JsonView& item : fields.list("partitions")) {
    const std::int64_t partition = item.integer().value_or(-1);
    if (partition < 0 || partition > INT32_MAX)
      fields.reject_field("partitions", "must be an array of partition numbers");
    partitions.insert(static_cast<std::int32_t>(partition));
  }
  return partitions;
}

search::RecordFilter wanted_filter(Fields& query) {
  search::RecordFilter filter{.key = query.text("key"), .text = query.text("text").value_or("")};
  if (const auto partition = query.number("partition", 0, INT32_MAX))
    filter.partition = static_cast<std::int32_t>(*partition);
  const std::string where = query.text("where").value_or("");
  if (where.empty()) return filter;
  auto condition = search::Condition::parse(where, wall_ms());
  if (!condition) query.reject_field("where", "is not a valid filter: " + condition.error());
  if (condition) filter.where = std::move(*condition);
  return filter;
}

search::RecordDisplay wanted_look(Fields& query) {
  search::RecordDisplay look{.cut = static_cast<std::size_t>(query.number("cut").value_or(INT64_MAX))};
  const std::string fields = query.text("fields").value_or("");
  for (const auto part : std::views::split(fields, ',')) {
    auto path = json::json_path(std::string_view(part));
    if (!path || look.fields.size() == kFieldsMax) {
      query.reject_field("fields", fmt::format("must be a list of at most {} field names", kFieldsMax));
      break;
    }
    look.fields.push_back(std::move(*path));
  }
  return look;
}

async_client::Headers headers_of(Fields& record, std::string_view name) {
  async_client::Headers headers;
  for (const json::JsonView& item : record.list("headers")) {
    Fields header = record.inner(item, fmt::format("headers[{}]", headers.size()));
    std::string header_name = header.needed_text(name);
    const auto text = header.text("value");
    auto bytes = text ? from_base64(*text) : std::nullopt;
    if (text && !bytes) header.reject_field("value", "is not valid base64");
    record.take_error(header);
    headers.emplace_back(std::move(header_name), std::move(bytes));
  }
  return headers;
}

}  // namespace esc::http
