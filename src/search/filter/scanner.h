// Splits a filter expression into words and symbols on demand, and keeps the first error. The parser looks
// ahead by copying the scanner.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace esc::search {

struct FilterWord {
  std::string_view source{};  // empty if there is no word at this position
  std::size_t at = 0;
  // The source between the quotes, if they enclose the whole word. Other quotes delimit names in a path.
  std::optional<std::string_view> quoted{};

  [[nodiscard]] bool empty() const { return source.empty(); }
  [[nodiscard]] std::size_t end() const { return at + source.size(); }
  // Returns the word without its quotes and with its escape sequences resolved.
  [[nodiscard]] std::string text() const;
  // Returns the other reading of a word with backslashes: "C:\new" as it is written, or an unquoted word with
  // its escape sequences resolved.
  [[nodiscard]] std::optional<std::string> other_text() const;
  // Compares an unquoted word with a lower-case keyword, ignoring case.
  [[nodiscard]] bool is(std::string_view keyword) const;
};

class FilterScanner {
 public:
  explicit FilterScanner(std::string_view text) : text_(text) { move_to(0); }

  [[nodiscard]] std::size_t at() const { return at_; }
  [[nodiscard]] std::string_view rest() const { return text_.substr(at_); }
  // Returns the consumed source from `begin` on, without trailing whitespace.
  [[nodiscard]] std::string_view since(std::size_t begin) const {
    return text_.substr(begin, consumed_ - begin);
  }
  // Returns true if an opening parenthesis directly follows the consumed source.
  [[nodiscard]] bool at_call() const { return at_ == consumed_ && rest().starts_with('('); }
  void move_to(std::size_t at);

  bool take(std::string_view symbol);
  bool take_keyword(std::string_view keyword);
  // Consumes a run of comparison characters, such as >= or =~.
  std::string_view take_sign();
  // A word ends at whitespace, a sign, a parenthesis, && or ||, or an unquoted character of `stops`.
  FilterWord take_word(std::string_view stops = {});
  // Like take_word(), but keeps a||b in one piece unless b starts a comparison.
  FilterWord take_value();
  // Consumes /pattern/flags and returns it in RE2's syntax.
  std::optional<std::string> take_regex();

  [[nodiscard]] std::string_view peek_sign() const { return FilterScanner(*this).take_sign(); }
  [[nodiscard]] FilterWord peek_word(std::string_view stops = {}) const {
    return FilterScanner(*this).take_word(stops);
  }

  // Records the first error and skips the remaining input.
  void fail(std::string_view why, std::size_t at);
  void fail(std::string_view why) { fail(why, at_); }
  [[nodiscard]] const std::string& error() const { return error_; }

 private:
  [[nodiscard]] bool ends_word(std::size_t at) const;
  // If a quoted string starts at `at`, moves `at` past it and returns its content.
  std::optional<std::string_view> pass_quoted(std::size_t& at);

  std::string_view text_;
  std::size_t consumed_ = 0;  // the end of the last token
  std::size_t at_ = 0;        // the start of the next token
  std::string error_;
};

}  // namespace esc::search
