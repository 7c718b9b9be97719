#include "fields.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "esc/base/quantity.h"
#include "esc/base/text.h"

namespace esc::http {

namespace {

constexpr std::size_t kShownBytesMax = 100;  // limits the input that an error message quotes

}  // namespace

Fields::Fields(const json::JsonView& object, unsigned status, std::string place, json::LinePlace begins)
    : status_(status), place_(std::move(place)), begins_(begins), object_(object) {
  if (!object.is_object()) {
    failure_ = ApiError{
        .status = status_,
        .code = static_cast<int>(status_),
        .message = fmt::format("{} must be a JSON object, not {}{}", place_.empty() ? "the value" : place_,
                               cut(object.text(), kShownBytesMax), line_of(object))};
  }
  for (auto& [name, value] : object.members()) fields_.push_back({std::move(name), value});
}

Fields::Fields(const std::map<std::string, std::string>& query) {
  for (const auto& [name, value] : query) fields_.push_back({name, std::nullopt, value});
}

Fields Fields::inner(const json::JsonView& object, const std::string& name) const {
  return {object, status_, path_of(name), begins_};
}

std::optional<std::string> Fields::Field::written() const {
  if (!json) return parameter;
  if (json->is_object() || json->is_array()) return std::nullopt;
  if (const auto text = json->string()) return text;
  return std::string(json->text());
}

const Fields::Field* Fields::find(std::string_view name) const {
  const auto last = std::ranges::find(fields_ | std::views::reverse, name, &Field::name);
  return last == fields_.rend() ? nullptr : &*last;
}

const Fields::Field* Fields::ask(std::string_view name) {
  known_.push_back(name);
  const Field* field = find(name);
  return field == nullptr || field->null() ? nullptr : field;
}

std::string Fields::path_of(std::string_view name) const {
  return place_.empty() ? std::string(name) : fmt::format("{}.{}", place_, name);
}

bool Fields::has(std::string_view name) const {
  return find(name) != nullptr;
}

void Fields::pass_over(std::initializer_list<std::string_view> names) {
  known_.insert(known_.end(), names);
}

std::string Fields::line_of(const json::JsonView& json) const {
  return fmt::format(" ({})", begins_.behind(json.before()).in_words());
}

// The error for a missing field gives the position of the enclosing object.
void Fields::reject_field(std::string_view name, std::string_view why, int code) {
  if (failure_) return;
  const Field* field = find(name);
  const std::string line = object_ ? line_of(field == nullptr ? *object_ : *field->json) : std::string();
  failure_ = ApiError{.status = status_,
                      .code = code == 0 ? static_cast<int>(status_) : code,
                      .message = fmt::format("{} {}{}", path_of(name), why, line)};
}

void Fields::take_error(const Fields& inner) {
  if (auto read = inner.check(); !read && !failure_) failure_ = std::move(read.error());
}

std::optional<json::JsonView> Fields::any(std::string_view name) {
  const Field* field = ask(name);
  return field == nullptr ? std::nullopt : field->json;
}

std::optional<std::string> Fields::text(std::string_view name) {
  const Field* field = ask(name);
  if (field == nullptr) return std::nullopt;
  auto text = field->written();
  if (!text) reject_field(name, "must be a string");
  return text;
}

std::optional<std::int64_t> Fields::number(std::string_view name, std::int64_t low, std::int64_t high) {
  const Field* field = ask(name);
  if (field == nullptr) return std::nullopt;
  const std::string text = field->written().value_or("an array or an object");
  const auto number = parse_integer(text);
  if (number && *number >= low && *number <= high) return number;
  const std::string bounds =
      high >= INT64_MAX - 1 ? fmt::format("of at least {}", low) : fmt::format("from {} to {}", low, high);
  reject_field(name, fmt::format("must be an integer {}, not {}", bounds, cut(text, kShownBytesMax)));
  return std::nullopt;
}

std::optional<bool> Fields::truth(std::string_view name) {
  const Field* field = ask(name);
  if (field == nullptr) return std::nullopt;
  const std::string text = field->written().value_or("an array or an object");
  if (text != "true" && text != "false")
    reject_field(name, fmt::format("must be true or false, not {}", cut(text, kShownBytesMax)));
  return text == "true";
}

std::vector<json::JsonView> Fields::list(std::string_view name) {
  const auto value = any(name);
  if (!value) return {};
  if (!value->is_array()) reject_field(name, "must be an array");
  return value->items();
}

std::string Fields::needed_text(std::string_view name) {
  auto text = this->text(name);
  if (!text) reject_field(name, "is missing");
  return std::move(text).value_or("");
}

std::int64_t Fields::needed_number(std::string_view name, std::int64_t low, std::int64_t high) {
  const auto number = this->number(name, low, high);
  if (!number) reject_field(name, "is missing");
  return number.value_or(low);
}

std::vector<json::JsonView> Fields::needed_list(std::string_view name) {
  auto items = list(name);
  const Field* field = find(name);
  if (field == nullptr || field->null()) reject_field(name, "is missing");
  return items;
}

// An unknown name is reported first, because a misspelling also explains a missing field.
Outcome<void> Fields::check() const {
  for (std::size_t at = 0; at < fields_.size(); ++at) {
    const std::string& name = fields_[at].name;
    if (std::ranges::find(known_, name) != known_.end()) continue;
    const std::string near = did_you_mean(name, known_);
    if (!object_ && near.empty()) continue;
    const std::string path = path_of(cut(name, kShownBytesMax));
    const std::string line = object_ ? line_of(object_->names()[at]) : std::string();
    if (near.empty())
      return reject(status_, fmt::format("{} is an unknown field: the valid fields are {}{}", path,
                                         fmt::join(known_, ", "), line));
    return reject(status_, fmt::format("{} is an unknown field: did you mean {}?{}", path, near, line));
  }
  if (failure_) return std::unexpected(*failure_);
  return {};
}

Outcome<void> Fields::check(const std::map<std::string, std::string>& parameters) const {
  for (const std::string_view name : known_) {
    if (parameters.contains(std::string(name)))
      return reject(status_, fmt::format("{} must be in the JSON body, not in the query string", name));
  }
  return check();
}

}  // namespace esc::http
