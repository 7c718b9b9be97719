#include "advice.h"

#include <span>

#include "expression.h"

namespace esc::search {

namespace {

struct Advice {
  RE2 pattern;
  const char* message;  // \1 and \2 stand for the pattern's groups, and \0 for the whole match
};

std::string first_advice(std::span<const Advice> table, std::string_view text) {
  std::string message;
  for (const Advice& advice : table) {
    if (RE2::Extract(re2_piece(text), advice.pattern, advice.message, &message)) break;
  }
  return message;
}

}  // namespace

std::string term_error(std::string_view rest) {
  static const Advice kTable[] = {
      {R"((?is)^select\s+(\*|[^=!<>]*\sfrom\s.*\swhere\s))",
       "SELECT is not supported: write only the condition after WHERE"},
      {R"(^[\w$.@]+\[\?)",
       "a filter inside a path is not supported: write items.sku = A, which matches any element"},
      {R"(^/[^/]+/\w*\.test\()", "test() needs the field first: write name matches /pattern/"},
      {R"(^\{[^=<>]*\$(eq|ne|gte?|lte?|n?in|and|or|regex|exists)\b)",
       "MongoDB operators are not supported: write a comparison such as total > 100"},
      {R"((?i)^[\w$.@]+\s+((?:contains\s+(?:any|all)|is\s+(?:not\s+)?in|nin|anyof|noneof))\s*[(\[])",
       R"(\1 is not supported: write name in (A, B) or name not in (A, B))"},
      {R"((?i)^[\w$.@]+\s*[=!<>]+\s*(date|timestamp|interval)\s+')",
       R"(typed constants are not supported: remove \1)"},
      {R"((?i)^[\w$.@]+\s*=+\s*not\s+null\b)", "= cannot precede not: write name != null"},
      {R"(^[\w$.@?\[\]]+\s*(?:===?|!==)\s*(undefined|None|nil)($|[\s);&|]))",
       R"(\1 is not supported: write null, or use quotes to compare text)"},
      {R"((?i)^[\w$.@]+\s+(?:is\s+)?(?:not\s+)?equals?\s+to\s)",
       "unknown operator: use = or !=, or put text in quotes"},
      {R"((?i)^[\w$.@]+\s+i?like\s+'[^']*'\s*\|\|\s*')", "strings cannot be concatenated: write one pattern"},
      {R"(^[\w.]+(::(?:int|integer|bigint|numeric|float|text|date))\s*[=!<>])",
       R"(casts are not supported: remove \1)"},
      {R"(^[\w.]+:(\d+)\.\.(\d+)($|[\s)]))", R"(unknown range syntax: write name:[\1 TO \2])"},
      {R"(^[\w$.@]+\[\s+-?\d+\s*\])", "invalid array index: write [0] without spaces"},
      {R"(^typeof\s+[\w.]+\s*[=!])", "typeof is not supported: compare the value, or write name exists"},
      {R"(^[\w$.@\[\]]+\s+([-+*/%]|//|\?\?)\s+\S+\s*[=!<>])",
       R"(the operator \1 is not supported: compare one field with a constant, as in total > 100)"},
      {R"((?i)^[\w.]+\s+(similar to|sounds like|glob|is (?:not )?distinct from)\s+['"])",
       R"(\1 is not supported: use =, !=, like or matches)"},
      {R"(^[\w.]+\s*->>?\s*['"])",
       "-> is not supported: separate nested fields with a dot, as in customer.city"},
      {R"(^!\s*([\w$.@\[\]]+)\s*($|\)|&&|\|\||(?i:and|or)\s))",
       R"(! needs a comparison: write \1 = false, \1 = null, or not "\1" to exclude this text)"},
      {R"(^\w[\w.]*:("[^"]*"|\w+)(~\d*|\^[\d.]+)($|[\s)]))",
       R"(fuzzy search and boosts are not supported: remove \2)"}};
  return first_advice(kTable, rest);
}

std::string continuation_error(std::string_view rest) {
  static const Advice kTable[] = {
      {R"((?i)^((?:order|group|sort)\s+by\b|limit\s+\d+|escape\s+'.'))",
       R"(\1 is not supported in a filter: remove it)"},
      {R"((?i)^(xor|nor|nand|[,;&])\s)", R"(\1 cannot join conditions: use "and" or "or")"},
      {R"(^\|($|[^|]))", R"(| cannot follow a condition: use "and", "or" or a leading "not")"},
      {R"(^([-+*/%?^]|--|//|\?\?)\s)",
       R"(the operator \1 is not supported: compare with one constant, in quotes if it contains spaces)"},
      {R"(^([=<>]|!=))",
       R"(comparisons cannot be chained: join them with "and", or put the value in quotes)"}};
  return first_advice(kTable, rest);
}

std::string field_error(std::string_view word) {
  static const Advice kTable[] = {
      {R"(^[-+*/%^~?:&|@]+$)", "unknown operator: use = != < <= > >= or contains"},
      {R"(^\$?\.\.|^[^"']*\.\*(\.|$))",
       "wildcards in paths are not supported: write the full path, as in items.sku"},
      {R"(^[^"']*\[(-?\d*[:,]|\d*$))", "invalid array index: write [0] for one element, or [*] for any"}};
  return first_advice(kTable, word);
}

std::string text_error(std::string_view word) {
  static const Advice kTable[] = {
      {R"(^([$@][.\[][a-zA-Z_'"].*|@(key|value|header|partition|offset|time|size|transaction)(\..*)?)$)",
       R"(expected an operator after \0: write \0 = VALUE or \0 exists, or use quotes to search for this text)"},
      {R"(^(~[~*]+|\*:\*)$)", R"(\0 is not supported: use like, ilike or matches)"}};
  return first_advice(kTable, word);
}

std::string value_error(std::string_view word) {
  static const Advice kTable[] = {
      {R"(^[\[{].*[,:]$)",
       "a value cannot be a list or an object: write name in (A, B), or compare a nested field"},
      {R"(,$)",
       R"(unexpected comma: join conditions with "and", list values as in (A, B), or put the value in quotes)"},
      {R"(^[$@]\.[a-zA-Z_])", "two fields cannot be compared: write a constant, in quotes if it is text"},
      {R"(^('.*'|‘.*’|“.*”).)",
       R"(unexpected text after the closing quote: add a space, or write \\' for an apostrophe)"}};
  return first_advice(kTable, word);
}

std::string bound_error(std::string_view word) {
  static const Advice kTable[] = {
      {R"(^([$€£+.]\d[\d.,]*|-?\d+(\.\d+)?([,_'+*][\d.,_'+*]+|[€%kKMLnshd]|ms|min|(?i:[kmg]i?b)))$)",
       R"(\0 is not a number: write it as in 1000.5, or use quotes to compare text)"}};
  return first_advice(kTable, word);
}

std::string text_hint(std::string_view word) {
  static const Advice kTable[] = {
      {"^(key|value|partition|offset)$",
       R"(\0 was searched as text. For the record's \0, write @\0 = VALUE.)"},
      {R"(^[-+]["\pL].*)", R"(\0 was searched literally. Instead of + and -, write "and" and "not".)"},
      {R"(^(.*[*?%].*|/.+/[a-z]?)$)",
       R"(\0 was searched literally. For a pattern, write @value like "%text%" or @value matches /pattern/.)"},
      {R"(^(\..*|.*[{}\[\]|&~^,;].*|.*:|.*\.length)$)",
       R"(\0 is not a condition. Write name = VALUE, or use quotes to search for this text.)"}};
  return first_advice(kTable, word);
}

std::string value_hint(std::string_view word) {
  static const Advice kTable[] = {
      {R"((?i)^(none|nil|undefined|defined|missing|present|set|empty|blank)$)",
       R"(\0 was compared as text. Write null for a missing field.)"},
      {R"(^(.*[*?].*|%.*|.*\D%)$)", R"(\0 was compared literally. For wildcards, use like with %.)"},
      {R"(^/.+/[a-z]?$)", R"(\0 was compared literally. For a regular expression, use matches.)"},
      {R"(^([$€£+.]\d[\d.,]*|-?\d[\d.]*([,_'][\d.,_']+|[a-zA-Z€]{1,3}))$)",
       R"(\0 was compared as text. Write numbers without units or separators, as in 1000.5.)"},
      {R"(^[\d.]+(\.\.|[-+])[1-9][\d.]{2,}$|^\d+\.\.\d+$)",
       R"(\0 was compared as text. Write one number, or between 1 and 5.)"},
      {R"(^([a-zA-Z]['"].*['"]|.*\\)$)", R"(\0 was compared literally. Put the whole value in quotes.)"},
      {R"(^-\pL.*)", R"(\0 was compared literally. To exclude a value, use !=.)"},
      {R"(^\{.+)", R"(\0 was compared as text. Compare a nested field, as in customer.city = Bern.)"},
      {R"(^(\[.+|.+[,|].+)$)", R"(\0 was compared as one value. For alternatives, write in (A, B).)"},
      {R"((?i)^(now|today|yesterday|current_\w+)\b.*)",
       R"(\0 was compared as text. Only @time accepts relative times, as in @time > 2h.)"},
      {R"(^\.[a-zA-Z_].*)", R"(\0 was compared as text. Two fields cannot be compared.)"}};
  return first_advice(kTable, word);
}

std::string missing_field_hint(std::string_view word) {
  static const Advice kTable[] = {
      {R"(^(?:record\.|\.)?((?:key|value|partition|offset|size)\b.*|headers?[.\[].*)$)",
       R"(For the record's attribute, write @\1.)"},
      {R"(^(?:record\.|\.)?time(?:stamp)?$)", "For the record's timestamp, write @time."},
      {R"(^(.+)\.(?:length|size)$)", R"(For the number of elements or characters, write size(\1).)"},
      {R"(^([a-zA-Z_$.].*?)\.(\d+)(\..*|)$)", R"(For an array element, write \1[\2]\3.)"},
      {R"~(^"(\w+(?:\.\w+)+)"$)~", R"(For a nested field, write \1 without quotes.)"},
      {R"(^(-?[\d.]+|'.*')$)", R"(\0 was read as a field name. Write the field before the operator.)"}};
  return first_advice(kTable, word);
}

std::string function_error(std::string_view name) {
  static const Advice kTable[] = {
      {"(?i)^.*(lower|upper|case).*$", R"(\0 is not supported: to ignore case, write name ilike "text")"},
      {"(?i)^(any|some|exists|exists_one|all|every|find|filter|map)$",
       R"(\0 is not supported here: write items.sku = A, which matches any element)"},
      {"(?i)^.*(now|date|time|duration).*$",
       R"(\0 is not supported: write a time as a constant, as in @time > 2h or day >= "2026-03-01")"},
      {"",
       "unknown function: use has, size, contains, startsWith, endsWith or matches, or put text in quotes"}};
  return first_advice(kTable, name);
}

}  // namespace esc::search
