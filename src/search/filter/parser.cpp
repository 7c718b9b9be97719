// A recursive descent parser for filter expressions. Each read function returns the index of a node. After an
// error the scanner is at its end, so the parser terminates and the tree is discarded.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "advice.h"
#include "builder.h"
#include "esc/search/condition.h"
#include "scanner.h"

namespace esc::search {

namespace {

constexpr std::size_t kValueWordsMax = 6;  // in an unquoted value such as New York

struct Spelling {
  std::string_view text;
  Operator op;
  bool negated = false;
};

const Spelling* operator_named(const FilterWord& word) {
  using enum Operator;
  // clang-format off
  static constexpr Spelling kSpellings[] = {
      {"=", equal}, {"==", equal}, {"===", equal}, {"eq", equal}, {"equals", equal}, {"is", equal},
      {"!=", equal, true}, {"!==", equal, true}, {"<>", equal, true}, {"≠", equal, true}, {"ne", equal, true},
      {"<", less}, {"lt", less}, {"<=", at_most}, {"≤", at_most}, {"le", at_most}, {"lte", at_most},
      {">", more}, {"gt", more}, {">=", at_least}, {"≥", at_least}, {"ge", at_least}, {"gte", at_least},
      {"contains", contains}, {"includes", includes}, {"like", like}, {"ilike", ilike},
      {"startswith", starts_with}, {"starts_with", starts_with},
      {"endswith", ends_with}, {"ends_with", ends_with},
      {"matches", matches}, {"regexp", matches}, {"rlike", matches},
      {"~", matches}, {"=~", matches}, {"!~", matches, true}};
  // clang-format on
  const auto* const found =
      std::ranges::find_if(kSpellings, [&](const Spelling& each) { return word.is(each.text); });
  return found == std::end(kSpellings) ? nullptr : found;
}

bool is_connective(const FilterWord& word) {
  return word.is("and") || word.is("or") || word.is("not");
}

bool is_size_function(const FilterWord& word) {
  return word.is("size") || word.is("length") || word.is("len");
}

// Returns true if the next word can be a value, and does not start another condition.
bool value_follows(FilterScanner ahead) {
  if (ahead.take_regex()) return true;
  const FilterWord word = ahead.take_word();
  return !word.empty() && !is_connective(word) && ahead.peek_sign().empty();
}

bool starts_like_field(const FilterWord& word) {
  static const RE2 kStart(
      R"(^([a-zA-Z_"[:^ascii:]]|[$@]?\.\w|@(key|value|header|partition|offset|time|size|transaction)))");
  return word.quoted || (RE2::PartialMatch(re2_piece(word.source), kStart) && json::json_path(word.source));
}

class FilterParser {
 public:
  FilterParser(std::string_view text, WallMs now) : in_(text), out_(in_, now) {}

  std::expected<Expression, std::string> read() {
    if (in_.rest().empty()) in_.fail("the filter is empty");
    skip_introduction();
    const bool in_brackets = in_.take("$[?") || in_.take("[?");
    if (in_brackets && !in_.rest().starts_with('('))
      in_.fail("expected a parenthesis: write $[?(@.total > 100)]");
    const std::size_t root = in_brackets ? read_one(0) : read_either(0);
    if (in_brackets && (!in_.take("]") || !in_.rest().empty()))
      in_.fail("expected ] and the end of the filter");
    in_.take(";");
    if (!in_.rest().empty()) in_.fail("unmatched closing parenthesis");
    if (!in_.error().empty()) return std::unexpected(in_.error());
    return out_.finish(root);
  }

 private:
  using Node = std::size_t;

  // Skips SQL's WHERE or JavaScript's return, unless it is a field name or one of several plain words.
  void skip_introduction() {
    FilterScanner ahead = in_;
    if (!ahead.take_keyword("where") && !ahead.take_keyword("return")) return;
    const FilterWord next = ahead.peek_word();
    if (!ahead.peek_sign().empty() || operator_named(next) != nullptr || next.is("in") || next.is("and") ||
        next.is("or"))
      return;
    static const RE2 kComparison(R"((?i)[=<>(]|\s(null|i?like|between|contains)\b)");
    if (RE2::PartialMatch(re2_piece(ahead.rest()), kComparison)) in_ = ahead;
  }

  void check(const std::string& error, std::size_t at) {
    if (!error.empty()) in_.fail(error, at);
  }
  Node reject(std::string_view why, std::size_t at) {
    in_.fail(why, at);
    return 0;
  }
  Node negated_if(bool negated, Node node) { return negated ? out_.opposite(node) : node; }

  Node read_either(int depth) {
    Node node = read_both(depth);
    while (in_.take_keyword("or") || in_.take("||")) node = out_.either(node, read_both(depth));
    return node;
  }

  // The keyword "and" between terms is optional.
  Node read_both(int depth) {
    Node node = read_one(depth);
    while (!at_end_of_conjunction()) {
      if (!in_.take_keyword("and")) in_.take("&&");
      node = out_.both(node, read_one(depth));
    }
    return node;
  }
  [[nodiscard]] bool at_end_of_conjunction() const {
    FilterScanner ahead = in_;
    if (ahead.take(";")) return ahead.rest().empty();
    return ahead.rest().empty() || ahead.take(")") || ahead.take("||") || ahead.take_keyword("or");
  }

  Node read_one(int depth) {
    const std::size_t at = in_.at();
    if (depth > Condition::kDepthMax)
      return reject(
          fmt::format("the filter is nested too deeply: use at most {} levels", Condition::kDepthMax), at);
    check(term_error(in_.rest()), at);
    if (in_.take_keyword("not") || (in_.peek_sign() == "!" && in_.take("!")))
      return out_.opposite(read_one(depth + 1));
    if (!in_.take("(") && !in_.take("select(")) return read_term();
    const Node node = read_either(depth + 1);
    if (!in_.take(")")) in_.fail("missing closing parenthesis", at);
    check(continuation_error(in_.rest()), in_.at());
    return node;
  }

  // Reads a comparison, or a text to search for.
  Node read_term() {
    if (const auto node = read_lucene_term()) return *node;
    const FilterWord word = in_.take_word();
    if (word.empty())
      return reject(
          in_.peek_sign().empty() ? "expected a condition" : "expected a field name before the operator",
          word.at);
    if (is_connective(word)) return reject("expected a condition before this keyword", word.at);
    if (const auto node = read_comparison(word)) {
      check(continuation_error(in_.rest()), in_.at());
      return *node;
    }
    if (!word.quoted) check(text_error(word.source), word.at);
    return out_.text_term(word,
                          out_.has_fields() || in_.rest().find_first_of("=<>") != std::string_view::npos);
  }

  // Returns nullopt and consumes nothing if no operator follows `word`.
  std::optional<Node> read_comparison(const FilterWord& word) {
    if (in_.at_call() && !word.quoted) return read_call(word);
    if (!in_.peek_sign().empty()) return read_sign(out_.add_field(word));
    if (in_.take_keyword("contains"))
      return read_operand(out_.add_field(word), {"contains", Operator::contains}, word.end());
    if (word.source.starts_with('.') && in_.take_keyword("|"))
      return read_method(out_.add_field(word), in_.take_word());
    if (const auto node = read_membership(word)) return node;
    if (!starts_like_field(word) && !number_in(word.source)) return std::nullopt;
    return read_keyword_operator(word);
  }

  Node read_sign(std::size_t field) {
    const std::size_t at = in_.at();
    const Spelling* const spelling = operator_named({.source = in_.take_sign()});
    if (spelling == nullptr) return reject("unknown operator: use = != < <= > >= or contains", at);
    return read_operand(field, *spelling, at);
  }

  // Reads the value after the operator at `at`.
  Node read_operand(std::size_t field, Spelling spelling, std::size_t at) {
    if (const auto node = read_regex(field, spelling.op)) return negated_if(spelling.negated, *node);
    if (in_.rest().starts_with('('))
      return reject("unexpected parenthesis: write one value, or name in (A, B)", in_.at());
    std::vector<FilterWord> values = read_values(field);
    if (values[0].empty()) return reject(fmt::format("expected a value after {}", spelling.text), at);
    if (spelling.op != Operator::equal)
      return negated_if(spelling.negated, out_.compare(field, spelling.op, values[0]));
    if (spelling.negated && values.back().end() > in_.at())
      out_.note({.message = fmt::format(
                     R"(Text follows the value {}. Put a value with spaces in quotes, or add "and".)",
                     values[0].source),
                 .if_field = out_.field(field)});
    return negated_if(spelling.negated, out_.one_of(field, values));
  }

  std::optional<Node> read_regex(std::size_t field, Operator op) {
    const std::size_t at = in_.at();
    const auto pattern = op == Operator::matches ? in_.take_regex() : std::nullopt;
    if (!pattern) return std::nullopt;
    return out_.regex(field, *pattern, at);
  }

  // Reads a value and returns its possible readings, the main one first. In `city = New York`, they are New
  // and New York, and York remains in the input as a text to search for.
  std::vector<FilterWord> read_values(std::size_t field) {
    const FilterWord before_semicolon = in_.peek_word(";");
    std::vector<FilterWord> values = {in_.take_value()};
    const FilterWord word = values[0];
    if (word.empty() || word.quoted) return values;
    if (in_.rest().empty() && !before_semicolon.empty() && before_semicolon.end() + 1 == word.end()) {
      if (!out_.field(field).is_payload()) return {before_semicolon};
      return {before_semicolon, word};
    }
    if (in_.at_call()) in_.fail(function_error(word.source), word.at);
    check(value_error(word.source), word.at);
    FilterScanner ahead = in_;
    for (std::size_t words = 1; words < kValueWordsMax && value_follows(ahead); ++words) {
      ahead.take_word();
      const FilterWord longer{.source = ahead.since(word.at), .at = word.at};
      if (out_.field(field).is_payload() && !out_.field(field).size_of) values.push_back(longer);
      if (!out_.quantity(field, longer.source)) continue;
      values[0] = longer;  // such as 2 hours ago
      in_ = ahead;
    }
    return values;
  }

  // Reads `name [not] in (A, B)`, `name in A` or `"A" [not] in name`. Other uses of "in" are plain text.
  std::optional<Node> read_membership(const FilterWord& word) {
    FilterScanner ahead = in_;
    const bool negated = ahead.take_keyword("not");
    if (!ahead.take_word("[").is("in")) return std::nullopt;
    if (ahead.rest().starts_with('(') || ahead.rest().starts_with('[')) {
      in_ = ahead;
      const std::size_t field = out_.add_field(word);
      return negated_if(negated, out_.one_of(field, read_list()));
    }
    if (!value_follows(ahead)) return std::nullopt;
    const FilterWord next = ahead.take_word();
    const bool value_first =
        (word.quoted || number_in(word.source)) && !next.quoted && starts_like_field(next);
    if ((!next.quoted && next.source.contains(',')) || (negated && !value_first))
      return reject("a list needs parentheses: write in (A, B), or put text in quotes", next.at);
    if (!value_first) {
      if (!starts_like_field(word) || value_follows(ahead)) return std::nullopt;
      in_ = ahead;
      const std::size_t field = out_.add_field(word);
      return or_text(out_.compare(field, Operator::equal, next), field, word.at);
    }
    in_ = ahead;
    const std::size_t field = out_.add_field(next);
    const Node node = out_.compare(field, Operator::includes, word);
    return negated ? out_.opposite(node) : or_text(node, field, word.at);
  }

  // Reads (A, B), [A, B] or (A OR B).
  std::vector<FilterWord> read_list() {
    const std::string_view closing = in_.take("[") ? "]" : ")";
    if (closing == ")") in_.take("(");
    std::vector<FilterWord> values;
    do {
      if (!values.empty() && in_.rest().starts_with(closing)) break;
      values.push_back(in_.take_word(",]"));
      if (values.back().empty()) in_.fail("expected a value: write a list as (A, B)");
    } while (in_.take(",") || in_.take_keyword("or") || in_.take("||"));
    if (!in_.take(closing))
      in_.fail(fmt::format("expected a comma or {}: put values with spaces in quotes", closing));
    return values;
  }

  // Reads an operator that is an English word, if the operands that it needs follow.
  std::optional<Node> read_keyword_operator(const FilterWord& word) {
    FilterScanner ahead = in_;
    bool negated = ahead.take_keyword("not");
    FilterWord keyword = ahead.take_word();
    if (keyword.is("is") && ahead.take_keyword("not")) negated = !negated;
    if (keyword.is("starts") && ahead.take_keyword("with")) keyword.source = "startswith";
    if (keyword.is("ends") && ahead.take_keyword("with")) keyword.source = "endswith";
    const Spelling* const spelling = operator_named(keyword);
    const bool is_exists = keyword.is("exists") && ahead.peek_sign().empty() && !ahead.at_call();
    const bool is_between = keyword.is("between") && bounds_follow(ahead);
    if (!is_exists && !is_between && (spelling == nullptr || !value_follows(ahead))) return std::nullopt;
    in_ = ahead;
    const FilterWord value = in_.peek_word(";");
    const std::size_t field = out_.add_field(word);
    const Node node =
        spelling != nullptr
            ? read_operand(field, {spelling->text, spelling->op, spelling->negated != negated}, keyword.at)
            : negated_if(negated, is_exists ? out_.exists(field) : read_between(field));
    if (!negated) return or_text(node, field, word.at);
    if (!keyword.is("is") || value.is("null") || value.is("true") || value.is("false")) return node;
    // The phrase `card is not valid` must not match every record that lacks the field.
    return or_text(out_.both(out_.exists(field), node), field, word.at);
  }

  static bool bounds_follow(FilterScanner ahead) {
    return !ahead.take_word().empty() && ahead.take_keyword("and") && value_follows(ahead);
  }
  Node read_between(std::size_t field) {
    const Node low = out_.compare(field, Operator::at_least, in_.take_word());
    in_.take_keyword("and");
    const Node high = out_.compare(field, Operator::at_most, read_values(field)[0]);
    return out_.add({.op = Operator::range, .left = low, .right = high, .field = field});
  }

  // A comparison without a sign, such as `user:42` or `card is declined`, is also a valid text search. It
  // matches a record that contains the whole phrase, or that lacks the field and contains each word.
  Node or_text(Node comparison, std::size_t field, std::size_t begin) {
    const std::string_view phrase = in_.since(begin);
    FilterScanner words(phrase);
    Node all = out_.opposite(out_.exists(field));
    while (!words.rest().empty()) {
      const FilterWord word = words.take_word();
      if (word.empty()) return comparison;
      if (!word.is("and")) all = out_.both(out_.text(word.text()), all);
    }
    out_.field(field).may_be_text = true;
    const Node whole = out_.text(std::string(phrase));
    const bool is_one_word = FilterScanner(phrase).take_word().source == phrase;
    return out_.either(comparison, is_one_word ? whole : out_.either(whole, all));
  }

  // Reads the rest of `function(name, ...)` or `name.method(...)`.
  Node read_call(const FilterWord& word) {
    if (const std::size_t dot = word.source.rfind('.'); dot != std::string_view::npos) {
      std::string_view path = word.source.substr(0, dot);
      if (path.ends_with('?')) path.remove_suffix(1);
      if (path.ends_with(']') && (path.starts_with('[') || !path.contains('[')))
        return reject("a list has no methods: write name in (A, B)", word.at);
      return read_method(out_.add_field({.source = path, .at = word.at}),
                         {.source = word.source.substr(dot + 1), .at = word.at + dot + 1});
    }
    const Spelling* const spelling = operator_named(word);
    if (spelling == nullptr && !is_size_function(word) && !word.is("has") && !word.is("exists"))
      return reject(function_error(word.source), word.at);
    in_.take("(");
    const std::size_t field = out_.add_field(in_.take_word(","));
    if (spelling != nullptr) {
      if (!in_.take(","))
        in_.fail(fmt::format(R"(expected two arguments: write {}(name, "text"))", word.source));
      return read_argument(field, *spelling);
    }
    if (!in_.take(")")) in_.fail(fmt::format("expected one field name: write {}(name)", word.source));
    return is_size_function(word) ? read_size(field) : out_.exists(field);
  }

  Node read_method(std::size_t field, const FilterWord& name) {
    if (is_size_function(name)) {
      in_.take("()");
      return read_size(field);
    }
    const Spelling* const spelling =
        operator_named(name.is("test") || name.is("match") ? FilterWord{.source = "matches"} : name);
    if (name.is("select") || name.source.starts_with('.'))
      return reject("pipelines are not supported: write the full path, as in .items[].sku == \"A\"", name.at);
    if (spelling == nullptr || !in_.take("(")) return reject(function_error(name.source), name.at);
    return read_argument(field, *spelling);
  }

  // Reads the last argument of a function, and the closing parenthesis.
  Node read_argument(std::size_t field, const Spelling& spelling) {
    const std::size_t at = in_.at();
    auto node = read_regex(field, spelling.op);
    if (!node) {
      const FilterWord value = in_.take_word(",;[{");
      if (!value.empty()) node = out_.compare(field, spelling.op, value);
    }
    if (!node || !in_.take(")"))
      return reject(R"(expected one value and a closing parenthesis, as in name.contains("text"))", at);
    return negated_if(spelling.negated, *node);
  }

  Node read_size(std::size_t field) {
    if (!out_.field(field).is_payload() || in_.peek_sign().empty())
      return reject("expected a comparison such as size(items) > 0", in_.at());
    out_.field(field).size_of = true;
    return read_sign(field);
  }

  // Reads Lucene's name:value. Returns nullopt and consumes nothing for other words with a colon, such as a
  // URL, a time of day or the field name in `dc:title = x`.
  std::optional<Node> read_lucene_term() {
    FilterScanner ahead = in_;
    const bool ends_in_colon = ahead.take_word().source.ends_with(':');
    if (!ends_in_colon && (!ahead.peek_sign().empty() || ahead.take_keyword("contains"))) return std::nullopt;
    ahead = in_;
    const bool negated = ahead.take("-");
    if (!negated) ahead.take("+");
    const FilterWord name = ahead.take_word(":");
    if (name.at > in_.at() + 1 || !ahead.take(":") || !starts_like_field(name)) return std::nullopt;
    const std::string_view rest = ahead.rest();
    if (rest.starts_with("//") || rest.starts_with(':')) return std::nullopt;
    static const RE2 kRange(R"(^[\[{]\s*("[^"]*"|\S+)\s+(?i:to)\s)");
    const bool is_range = RE2::PartialMatch(re2_piece(rest), kRange);
    const bool is_attached = ahead.at() == name.end() + 1 && !ahead.peek_word().empty();
    if (!is_attached && !value_follows(ahead) && !rest.starts_with('(') && ahead.peek_sign().empty())
      return std::nullopt;
    in_ = ahead;
    if (name.is("_exists_")) return negated_if(negated, out_.exists(out_.add_field(in_.take_word())));
    const std::size_t field = out_.add_field(name);
    return negated_if(negated,
                      or_text(is_range ? read_range(field) : read_lucene_value(field), field, name.at));
  }

  Node read_lucene_value(std::size_t field) {
    if (!in_.peek_sign().empty()) return read_sign(field);
    if (const auto node = read_regex(field, Operator::matches)) return *node;
    const auto node_of = [&](const FilterWord& value) {
      if (value.source == "*") return out_.exists(field);
      const bool has_wildcard = !value.quoted && value.source.find_first_of("*?") != std::string_view::npos;
      return has_wildcard ? out_.wildcard(field, value, "*?") : out_.compare(field, Operator::equal, value);
    };
    if (!in_.rest().starts_with('(')) return node_of(in_.take_word());
    const std::vector<FilterWord> values = read_list();
    Node node = node_of(values[0]);
    for (std::size_t i = 1; i < values.size() && in_.error().empty(); ++i)
      node = out_.either(node, node_of(values[i]));
    return node;
  }

  // Reads [LOW TO HIGH]. A brace excludes its bound, and * stands for no bound.
  Node read_range(std::size_t field) {
    const Operator above = in_.take("{") ? Operator::more : Operator::at_least;
    in_.take("[");
    const FilterWord low = in_.take_word();
    in_.take_keyword("to");
    const FilterWord high = in_.take_word("]}");
    const Operator below = in_.take("}") ? Operator::less : Operator::at_most;
    if (high.empty() || (below == Operator::at_most && !in_.take("]")))
      return reject("incomplete range: write [100 TO 200]", in_.at());
    if (low.source == "*") return high.source == "*" ? out_.exists(field) : out_.compare(field, below, high);
    const Node left = out_.compare(field, above, low);
    if (high.source == "*") return left;
    return out_.add(
        {.op = Operator::range, .left = left, .right = out_.compare(field, below, high), .field = field});
  }

  FilterScanner in_;
  FilterBuilder out_;
};

}  // namespace

std::expected<Condition, std::string> Condition::parse(std::string_view text, WallMs now) {
  if (text.size() > kLettersMax)
    return std::unexpected(fmt::format(
        "the filter is longer than {} bytes: shorten it, for example with startswith", kLettersMax));
  auto expression = FilterParser(text, now).read();
  if (!expression) return std::unexpected(std::move(expression.error()));
  Condition condition;
  condition.expression_ = std::make_shared<const Expression>(std::move(*expression));
  return condition;
}

}  // namespace esc::search
