#include "esc/search/condition.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "esc/base/moment.h"
#include "esc/base/quantity.h"
#include "esc/json/json_cursor.h"

namespace esc::search {

namespace {

struct NumberRead {
  std::int64_t whole = 0;
  double number = 0;
  bool is_whole = false;
};

// Parses a JSON number. Returns nullopt for other text, such as "1.2.3" or "nan".
std::optional<NumberRead> number_in(std::string_view text) {
  const std::size_t sign = text.starts_with('-') ? 1 : 0;
  if (text.size() <= sign || text[sign] < '0' || text[sign] > '9') return std::nullopt;
  if (const auto whole = parse_integer(text)) return NumberRead{*whole, static_cast<double>(*whole), true};
  double number = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return NumberRead{.number = number};
}

std::string_view text_before_json(std::string_view value, std::string& room) {
  if (value.size() < 2 || value.front() != '"') return value;
  if (!value.contains('\\')) return value.substr(1, value.size() - 2);
  room = json::plain_value(value);
  return room;
}

bool means(std::string_view word, std::string_view keyword) {
  return std::ranges::equal(
      word, keyword, {}, [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; });
}

}  // namespace

// A recursive descent parser for filter expressions. It reports the first error.
class ConditionReader {
 public:
  using Part = Condition::Part;
  using Kind = Condition::Kind;
  using Sign = Condition::Sign;
  using About = Condition::About;

  ConditionReader(std::string_view text, WallMs now) : text_(text), now_(now) { advance(); }

  std::expected<Condition, std::string> read() {
    if (word_.kind == WordKind::end) reject("the filter is empty");
    read_either(0);
    if (word_.kind != WordKind::end) reject("unmatched closing parenthesis");
    if (!failure_.empty()) return std::unexpected(failure_);
    return std::move(condition_);
  }

 private:
  enum class WordKind : std::uint8_t { end, opens, closes, sign, plain, quoted };
  struct Word {
    WordKind kind = WordKind::end;
    std::string text{};  // without its quotes
    std::size_t at = 0;
  };

  static bool is_blank(char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; }
  static bool is_sign(char c) { return c == '=' || c == '!' || c == '<' || c == '>'; }
  static bool ends_word(char c) { return is_blank(c) || is_sign(c) || c == '(' || c == ')'; }

  void reject(std::string_view why) { reject(why, word_.at); }
  void reject(std::string_view why, std::size_t at) {
    if (failure_.empty()) failure_ = fmt::format("{} (at character {})", why, at + 1);
    at_ = text_.size();
    word_ = {.at = at};
  }

  void advance() {
    while (at_ < text_.size() && is_blank(text_[at_])) ++at_;
    word_ = {.at = at_};
    if (at_ == text_.size()) return;
    const char c = text_[at_];
    if (c == '(' || c == ')') {
      word_.kind = c == '(' ? WordKind::opens : WordKind::closes;
      ++at_;
    } else if (is_sign(c)) {
      word_.kind = WordKind::sign;
      while (at_ < text_.size() && is_sign(text_[at_])) word_.text.push_back(text_[at_++]);
    } else {
      take_plain();
    }
  }
  // Removes quotes that enclose the whole token. Quotes inside a token stay, because they delimit field
  // names.
  void take_plain() {
    const std::size_t begin = at_;
    std::size_t quoted_end = 0;
    while (at_ < text_.size() && !ends_word(text_[at_])) {
      const char c = text_[at_];
      if (c != '"' && (c != '\'' || at_ > begin)) {  // the apostrophe in "don't" is not a quote
        ++at_;
        continue;
      }
      std::string inside;
      if (!take_quoted(c, inside)) return reject("missing closing quotation mark", begin);
      if (word_.text.empty()) {
        word_.text = std::move(inside);
        quoted_end = at_;
      }
    }
    const bool quoted = quoted_end == at_ && (text_[begin] == '"' || text_[begin] == '\'');
    word_.kind = quoted ? WordKind::quoted : WordKind::plain;
    if (!quoted) word_.text = text_.substr(begin, at_ - begin);
    raw_ = text_.substr(begin, at_ - begin);
  }
  bool take_quoted(char mark, std::string& inside) {
    for (++at_; at_ < text_.size() && text_[at_] != mark; ++at_) {
      if (text_[at_] == '\\' && at_ + 1 < text_.size()) ++at_;
      inside.push_back(text_[at_]);
    }
    return at_++ < text_.size();
  }

  [[nodiscard]] bool is_keyword(std::string_view keyword) const {
    return word_.kind == WordKind::plain && means(word_.text, keyword);
  }
  std::size_t add(Part part) {
    condition_.parts_.push_back(std::move(part));
    return condition_.parts_.size() - 1;
  }

  std::size_t read_either(int depth) {
    std::size_t left = read_both(depth);
    while (is_keyword("or")) {
      advance();
      const std::size_t right = read_both(depth);
      left = add({.kind = Kind::either, .left = left, .right = right});
    }
    return left;
  }
  // Parses a conjunction. The keyword "and" between terms is optional.
  std::size_t read_both(int depth) {
    std::size_t left = read_one(depth);
    while (word_.kind != WordKind::end && word_.kind != WordKind::closes && !is_keyword("or")) {
      if (is_keyword("and")) advance();
      const std::size_t right = read_one(depth);
      left = add({.kind = Kind::both, .left = left, .right = right});
    }
    return left;
  }
  std::size_t read_one(int depth) {
    if (depth > Condition::kDepthMax) reject("the filter is nested too deeply");
    if (is_keyword("not")) {
      advance();
      const std::size_t of = read_one(depth + 1);
      return add({.kind = Kind::opposite, .left = of});
    }
    if (word_.kind == WordKind::opens) {
      const std::size_t opened = word_.at;
      advance();
      const std::size_t inside = read_either(depth + 1);
      if (word_.kind != WordKind::closes) reject("missing closing parenthesis", opened);
      advance();
      return inside;
    }
    return read_term();
  }

  // Parses a comparison, or a bare text to search for.
  std::size_t read_term() {
    const Word subject = word_;
    const std::string raw(raw_);
    if (subject.kind != WordKind::plain && subject.kind != WordKind::quoted) {
      reject(subject.kind == WordKind::sign ? "expected a field name before the operator"
                                            : "expected a condition");
      return add({});
    }
    if (is_keyword("and") || is_keyword("or")) reject("expected a condition before this keyword");
    advance();
    if (word_.kind != WordKind::sign && !is_keyword("contains"))
      return add({.kind = Kind::has_text, .literal = {.text = subject.text}});
    return read_comparison(subject, raw);
  }

  std::size_t read_comparison(const Word& subject, std::string_view raw) {
    Part part{.kind = Kind::compares};
    if (!set_subject(part, subject, raw)) reject("invalid field name", subject.at);
    const Word sign = word_;
    const auto meaning = sign_of(sign);
    if (!meaning) reject("unknown operator: use = != < <= > >= or contains", sign.at);
    part.sign = meaning.value_or(Sign::equal);
    advance();
    if (word_.kind != WordKind::plain && word_.kind != WordKind::quoted) {
      reject("expected a value after " + sign.text, sign.at);
      return add({});
    }
    part.literal = Condition::literal_of(word_.text, word_.kind == WordKind::quoted);
    part.literal.is_null = part.literal.is_null && part.sign == Sign::equal;
    set_unit(part);
    advance();
    const std::size_t compares = add(std::move(part));
    return sign.text == "!=" ? add({.kind = Kind::opposite, .left = compares}) : compares;
  }

  static std::optional<Sign> sign_of(const Word& word) {
    if (word.kind == WordKind::plain) return Sign::contains;
    constexpr std::pair<std::string_view, Sign> kSigns[] = {
        {"=", Sign::equal},    {"==", Sign::equal}, {"!=", Sign::equal},   {"<", Sign::less},
        {"<=", Sign::at_most}, {">", Sign::more},   {">=", Sign::at_least}};
    for (const auto& [text, sign] : kSigns) {
      if (text == word.text) return sign;
    }
    return std::nullopt;
  }

  // A name that starts with @ is an attribute of the record. Any other name is a field of its value.
  static bool set_subject(Part& part, const Word& subject, std::string_view raw) {
    if (subject.kind == WordKind::quoted) {
      part.path = {subject.text};
      return true;
    }
    const bool of_event = raw.starts_with('@');
    auto path = json::json_path(of_event ? raw.substr(1) : raw);
    if (!path) return false;
    if (!of_event) {
      part.path = std::move(*path);
      return true;
    }
    constexpr std::pair<std::string_view, About> kAbouts[] = {{"value", About::value},
                                                              {"key", About::key},
                                                              {"partition", About::partition},
                                                              {"offset", About::offset},
                                                              {"time", About::time},
                                                              {"size", About::size},
                                                              {"transaction", About::transaction}};
    const std::string first = std::move(path->front());
    path->erase(path->begin());
    if (first == "header" && !path->empty()) {
      part.about = About::header;
      part.header = fmt::format("{}", fmt::join(*path, "."));
      return true;
    }
    for (const auto& [name, about] : kAbouts) {
      if (name != first) continue;
      part.about = about;
      part.path = std::move(*path);
      return part.path.empty() || about == About::value || about == About::key;
    }
    return false;
  }

  // Converts a time or a size with a unit to a plain number.
  void set_unit(Part& part) {
    std::optional<std::int64_t> number;
    if (part.about == About::time) number = parse_moment(part.literal.text, now_);
    if (part.about == About::size) number = parse_size(part.literal.text);
    if (number) part.literal = Condition::literal_of(std::to_string(*number), false);
    if (part.about == About::transaction) return check_fate(part);
    const bool counts = part.about != About::value && part.about != About::key && part.about != About::header;
    if (counts && (!part.literal.is_number || part.sign == Sign::contains))
      reject("this field can only be compared with a number, a time or a size");
  }
  void check_fate(const Part& part) {
    const auto is = [&](async_client::TransactionOutcome fate) { return part.literal.text == word_of(fate); };
    const bool is_fate = part.literal.is_null || is(async_client::TransactionOutcome::aborted) ||
                         is(async_client::TransactionOutcome::undecided) ||
                         is(async_client::TransactionOutcome::unknown);
    if (!is_fate || part.sign != Sign::equal)
      reject("@transaction supports only = and != with aborted, undecided, unknown or null");
  }

  std::string_view text_;
  WallMs now_;
  std::size_t at_ = 0;
  Word word_;
  std::string_view raw_;  // the source text of the last plain or quoted token
  Condition condition_;
  std::string failure_;
};

std::expected<Condition, std::string> Condition::parse(std::string_view text, WallMs now) {
  if (text.size() > kLettersMax)
    return std::unexpected(fmt::format("the filter is longer than {} characters", kLettersMax));
  return ConditionReader(text, now).read();
}

Condition::Literal Condition::literal_of(std::string_view word, bool quoted) {
  Literal literal{.text = std::string(word)};
  if (quoted) return literal;
  literal.is_null = word == "null";
  const auto number = number_in(word);
  if (!number) return literal;
  literal.is_number = true;
  literal.whole = number->whole;
  literal.number = number->number;
  literal.is_whole = number->is_whole;
  return literal;
}

bool Condition::holds(std::size_t part, const async_client::RecordView& event) const {
  const Part& one = parts_[part];
  switch (one.kind) {
    case Kind::both: return holds(one.left, event) && holds(one.right, event);
    case Kind::either: return holds(one.left, event) || holds(one.right, event);
    case Kind::opposite: return !holds(one.left, event);
    case Kind::has_text: return event.has(one.literal.text);
    case Kind::compares: return compare(one, event);
  }
  return false;
}

bool Condition::compare(const Part& part, const async_client::RecordView& event) {
  switch (part.about) {
    case About::value: return compare_json(part, event.value);
    case About::key: return compare_json(part, event.key);
    case About::partition: return compare_value(part, std::to_string(event.partition));
    case About::offset: return compare_value(part, std::to_string(event.offset));
    case About::time: return compare_value(part, std::to_string(event.timestamp));
    case About::size: return compare_value(part, std::to_string(event.size()));
    case About::transaction: return word_of(event.fate) == (part.literal.is_null ? "" : part.literal.text);
    case About::header: break;
  }
  bool found = false;
  for (const auto& [name, content] : event.headers) {
    if (name != part.header || !content) continue;
    if (!part.literal.is_null && compare_value(part, *content)) return true;
    found = true;
  }
  return part.literal.is_null && !found;
}

// Compares a whole key or value, or a JSON field in it.
bool Condition::compare_json(const Part& part, const async_client::RecordView::Bytes& json) {
  const bool wants_null = part.literal.is_null;
  if (!json) return wants_null;
  if (part.path.empty()) return !wants_null && compare_value(part, *json);
  std::string room;
  const bool found = json::any_value_at(*json, part.path, [&](std::string_view value) {
    return wants_null || compare_value(part, text_before_json(value, room));
  });
  return found != wants_null;
}

bool Condition::compare_value(const Part& part, std::string_view value) {
  const Literal& literal = part.literal;
  if (part.sign == Sign::contains) return value.contains(literal.text);
  int order = value.compare(literal.text);
  if (literal.is_number) {
    const auto number = number_in(value);
    if (!number) return false;
    const bool whole = number->is_whole && literal.is_whole;
    const bool below = whole ? number->whole < literal.whole : number->number < literal.number;
    const bool above = whole ? number->whole > literal.whole : number->number > literal.number;
    order = below ? -1 : above ? 1 : 0;
  }
  switch (part.sign) {
    case Sign::equal: return order == 0;
    case Sign::less: return order < 0;
    case Sign::at_most: return order <= 0;
    case Sign::more: return order > 0;
    case Sign::at_least: return order >= 0;
    case Sign::contains: break;
  }
  return false;
}

}  // namespace esc::search
