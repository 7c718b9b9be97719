// Evaluates a filter expression on a record.
#include <algorithm>
#include <charconv>
#include <cmath>
#include <compare>

#include "esc/json/json_cursor.h"
#include "esc/json/json_view.h"
#include "esc/search/condition.h"
#include "expression.h"

namespace esc::search {

namespace {

// Integers that round to the same double are compared by their digits.
std::partial_ordering order_of(std::string_view value, const FilterLiteral& literal) {
  if (!literal.number) return value <=> literal.text;
  const auto number = number_in(value);
  if (!number) return std::partial_ordering::unordered;
  if (*number != *literal.number || std::abs(*number) < 0x1p53) return *number <=> *literal.number;
  std::string_view other = literal.text;
  for (std::string_view* const digits : {&value, &other}) {
    if (digits->find_first_of(".eE") != std::string_view::npos) return std::partial_ordering::equivalent;
    digits->remove_prefix(digits->find_first_not_of("-0"));
  }
  if (*number < 0) std::swap(value, other);
  return value.size() == other.size() ? value <=> other : value.size() <=> other.size();
}

bool satisfies(std::string_view value, Operator op, const FilterLiteral& literal) {
  switch (op) {
    case Operator::equal: return std::is_eq(order_of(value, literal));
    case Operator::less: return std::is_lt(order_of(value, literal));
    case Operator::at_most: return std::is_lteq(order_of(value, literal));
    case Operator::more: return std::is_gt(order_of(value, literal));
    case Operator::at_least: return std::is_gteq(order_of(value, literal));
    case Operator::starts_with: return value.starts_with(literal.text);
    case Operator::ends_with: return value.ends_with(literal.text);
    default: return value.contains(literal.text);
  }
}

bool is_container(std::string_view json) {
  return json.starts_with('{') || json.starts_with('[');
}

std::int64_t size_of_json(std::string_view json) {
  if (is_container(json)) return json::count_elements(json);
  return std::ranges::count_if(json::plain_value(json), [](char c) { return (c & 0xc0) != 0x80; });
}

// Evaluates one node that applies to a field.
class FieldTest {
 public:
  FieldTest(const Expression& expression, const FilterNode& node, DecodedRecord& record)
      : nodes_(expression.nodes), node_(node), field_(expression.fields[node.field]), record_(record) {}

  [[nodiscard]] bool holds() const {
    using enum FilterField::Attribute;
    const async_client::RecordView& view = record_.view;
    switch (field_.attribute) {
      case value: return test_payload(record_.value);
      case key: return test_payload(record_.key);
      case header: return test_headers();
      case partition: return test_text(std::to_string(view.partition));
      case offset: return test_text(std::to_string(view.offset));
      case time: return test_text(std::to_string(view.timestamp));
      case size: return test_text(std::to_string(view.size()));
      case transaction: return word_of(view.fate).empty() ? wants_null() : test_text(word_of(view.fate));
    }
    return false;
  }

 private:
  [[nodiscard]] bool wants_null() const { return node_.op == Operator::is_null; }

  [[nodiscard]] bool test_headers() const {
    bool found = false;
    for (std::size_t i = 0; i < record_.view.headers.size(); ++i) {
      const auto& [name, bytes] = record_.view.headers[i];
      if (name != field_.header || !bytes) continue;
      if (test_payload(record_.headers()[i])) return true;
      found = true;
    }
    return wants_null() && !found;
  }

  [[nodiscard]] bool test_payload(Payload& payload) const {
    if (payload.is_null()) return wants_null();
    if (field_.path) {
      const bool found = json::any_value_at(payload.content(), *field_.path, [&](std::string_view json) {
        return wants_null() ? json != "null" : test_json(json, node_.op, 0);
      });
      return found != wants_null();
    }
    if (wants_null() || node_.op == Operator::exists) return !wants_null();
    if (field_.size_of) return test_json(payload.content(), node_.op, 0);
    if (node_.op == Operator::contains || node_.op == Operator::includes)
      return node_.text.occurs_in(payload);
    if (node_.op != Operator::equal) return test_text(payload.content());
    return std::ranges::any_of(node_.literals, [&](const FilterLiteral& literal) {
      return payload.equals(literal.text) ||
             (literal.number && satisfies(payload.content(), Operator::equal, literal));
    });
  }

  // An array matches if any element matches. It also equals its own text, as in tags = [].
  [[nodiscard]] bool test_json(std::string_view json, Operator op, int depth) const {
    if (json == "null") return op == Operator::has_null;
    if (field_.size_of) return test_text(std::to_string(size_of_json(json)));
    if (json.size() > 1 && json.front() == '"' && json.back() == '"' && !json.contains('\\'))
      return test_text(json.substr(1, json.size() - 2), op);
    if (json.front() == '"') return test_text(json::plain_value(json), op);
    if (op == Operator::contains && is_container(json)) return node_.text.occurs_in(json);
    if (json.front() != '[') return test_text(json, op);
    if (op == Operator::includes) op = Operator::equal;
    if ((op == Operator::equal || op == Operator::exists) && test_text(json, op)) return true;
    if (depth > json::kJsonDepthMax) return false;
    json::JsonCursor cursor = json::JsonCursor::within(json);
    while (const auto item = cursor.take_item()) {
      if (test_json(*item, op, depth + 1)) return true;
    }
    return false;
  }

  [[nodiscard]] bool test_text(std::string_view text) const { return test_text(text, node_.op); }
  [[nodiscard]] bool test_text(std::string_view text, Operator op) const {
    const auto any_literal = [text](const FilterNode& node, Operator with) {
      return std::ranges::any_of(
          node.literals, [&](const FilterLiteral& literal) { return satisfies(text, with, literal); });
    };
    const auto within = [&](std::size_t bound) { return any_literal(nodes_[bound], nodes_[bound].op); };
    switch (op) {
      case Operator::is_null: return false;
      case Operator::exists: return true;
      case Operator::range: return within(node_.left) && within(node_.right);
      case Operator::matches: return test_pattern(text);
      default: return any_literal(node_, op);
    }
  }

  // RE2 cannot be interrupted, so the work of its worst case is counted in advance.
  [[nodiscard]] bool test_pattern(std::string_view text) const {
    constexpr std::uint64_t kWorkPerInstruction = 4;
    record_.add_work(kWorkPerInstruction * text.size() *
                     static_cast<std::uint64_t>(node_.regex->ProgramSize()));
    return !record_.over_work_limit() && RE2::PartialMatch(re2_piece(text), *node_.regex);
  }

  const std::vector<FilterNode>& nodes_;
  const FilterNode& node_;
  const FilterField& field_;
  DecodedRecord& record_;
};

}  // namespace

bool Expression::holds(std::size_t index, DecodedRecord& record) const {
  const FilterNode& node = nodes[index];
  switch (node.op) {
    case Operator::both: return holds(node.left, record) && holds(node.right, record);
    case Operator::either: return holds(node.left, record) || holds(node.right, record);
    case Operator::opposite: return !holds(node.left, record);
    default: break;
  }
  // A small record can decompress to megabytes, which each term may scan again.
  record.add_work(record.decoded_size());
  if (record.over_work_limit()) return false;
  return node.op == Operator::has_text ? node.text.occurs_in(record) : FieldTest(*this, node, record).holds();
}

std::optional<double> number_in(std::string_view text) {
  const std::size_t sign = text.starts_with('-') ? 1 : 0;
  if (text.size() <= sign || text[sign] < '0' || text[sign] > '9') return std::nullopt;
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

bool FilterField::occurs_in(DecodedRecord& record) const {
  if (attribute == Attribute::header)
    return std::ranges::any_of(record.view.headers,
                               [this](const auto& each) { return each.first == header; });
  if (!path) return true;
  Payload& payload = attribute == Attribute::key ? record.key : record.value;
  return json::any_value_at(payload.content(), *path, [](std::string_view) { return true; });
}

bool Condition::holds(DecodedRecord& record) const {
  return expression_->holds(expression_->root, record) && !record.over_work_limit();
}

}  // namespace esc::search
