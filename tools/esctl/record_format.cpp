#include "record_format.h"

#include <fmt/format.h>

#include "esc/base/base64.h"
#include "esc/base/moment.h"
#include "esc/base/text.h"

namespace esc::esctl {

namespace {

constexpr std::string_view kFieldLetters = "tpokvshKVSHdT";
constexpr std::string_view kByteFieldLetters = "kvsh";

void append_integer(std::string& out, std::int64_t value) {
  const fmt::format_int digits(value);
  out.append(digits.data(), digits.size());
}

// Unlike json_string(), this function preserves every byte. Binary data becomes base64.
void append_json_bytes(std::string& out, std::string_view name, wire::NullableBytes bytes) {
  out.append("\"").append(name).append(bytes ? "\":\"" : "\":null");
  if (!bytes) return;
  std::string_view text = as_text(*bytes);
  if (text.contains('\0') || utf8(text) != text) {
    out.append(to_base64(text)).append("\",\"").append(name).append("_encoding\":\"base64\"");
    return;
  }
  for (auto at = text.find('\\'); at != std::string_view::npos; at = text.find('\\')) {
    append_escaped(out, TextPlace::json, text.substr(0, at));
    out += "\\\\";
    text.remove_prefix(at + 1);
  }
  append_escaped(out, TextPlace::json, text);
  out += '"';
}

void append_json_record(std::string& out, const FetchedRecord& record) {
  out.append("{\"topic\":").append(json_string(record.partition.topic));
  append_integer(out.append(",\"partition\":"), record.partition.index);
  append_integer(out.append(",\"offset\":"), record.offset);
  append_integer(out.append(",\"timestamp\":"), record.timestamp);
  append_json_bytes(out.append(","), "key", record.content.key);
  append_json_bytes(out.append(","), "value", record.content.value);
  out += ",\"headers\":[";
  wire::HeaderIterator headers(record.content);
  while (const auto header = headers.next()) {
    append_json_bytes(out.append(out.back() == '[' ? "{" : ",{"), "key", as_bytes(header->key));
    append_json_bytes(out.append(","), "value", header->value);
    out += '}';
  }
  out += "]}\n";
}

}  // namespace

std::string iso_time(std::int64_t time_ms) {
  return time_ms < 0 ? "-" : utc_text(time_ms);
}

std::string expand_escapes(std::string_view text) {
  constexpr std::string_view kLetters = "nrt0\\";
  constexpr std::string_view kBytes("\n\r\t\0\\", kLetters.size());
  std::string out;
  while (!text.empty()) {
    std::size_t length = 1;
    if (text.size() >= 2 && text[0] == '\\' && kLetters.contains(text[1])) {
      out += kBytes[kLetters.find(text[1])];
      length = 2;
    } else {
      if (text.starts_with("\\x") && typed(text.substr(0, 4)).size() == 1) length = 4;
      out += typed(text.substr(0, length));
    }
    text.remove_prefix(length);
  }
  return out;
}

Result<RecordFormat::Style> RecordFormat::take_style(char field, std::string_view& text) {
  const auto take = [&text](std::string_view modifier) {
    const bool found = text.starts_with(modifier);
    if (found) text.remove_prefix(modifier.size());
    return found;
  };
  if (!text.starts_with('{')) return Style::plain;
  if (kByteFieldLetters.contains(field) && take("{hex}")) return Style::hex;
  if (kByteFieldLetters.contains(field) && take("{base64}")) return Style::base64;
  if ((field == 'd' || field == 'T') && take("{iso}")) return Style::iso;
  return fail(Errc::invalid_argument,
              std::string("unknown modifier after %") + field +
                  ". Use {hex} or {base64} after %k, %v and %h, {iso} after %d, or %{ for a brace");
}

Result<RecordFormat> RecordFormat::parse(std::string_view text, bool for_terminal) {
  RecordFormat format;
  format.for_terminal_ = for_terminal;
  if (text == "json") return format;
  if (!text.contains('%'))
    return fail(
        Errc::invalid_argument,
        fmt::format("'{}' has no field. Use json, or a format string such as '%k %v\\n'", shown(text)));
  std::string literal;
  for (auto at = text.find('%'); at != std::string_view::npos; at = text.find('%')) {
    literal += expand_escapes(text.substr(0, at));
    const std::string_view letter = text.substr(at + 1, 1);
    text.remove_prefix(at + 1 + letter.size());
    if (letter == "%" || letter == "{" || letter == "}") {
      literal += letter;
      continue;
    }
    if (letter.empty() || !kFieldLetters.contains(letter))
      return fail(
          Errc::invalid_argument,
          fmt::format(
              "'%{}' is not a field. Use %t, %p, %o, %d, %k, %v, %h, %K, %V or %H, or %% for a percent sign",
              shown(letter)));
    const auto style = take_style(letter[0], text);
    if (!style) return std::unexpected(style.error());
    format.pieces_.push_back({literal, letter[0], *style});
    literal.clear();
  }
  format.pieces_.push_back({literal + expand_escapes(text)});
  return format;
}

void RecordFormat::append_bytes(std::string& out, Style style, wire::NullableBytes bytes) const {
  std::string_view text = bytes ? as_text(*bytes) : "";
  if (style != Style::plain) {
    out += style == Style::hex ? in_hex(text) : to_base64(text);
  } else if (!for_terminal_) {
    out += text;
  } else {
    for (EscapeRoom room; !text.empty();) {
      const char first = text.front();
      const std::string_view escaped = take_escaped(TextPlace::line, text, room);
      out += first == '\n' || first == '\t' ? std::string_view(&first, 1) : escaped;
    }
  }
}

void RecordFormat::append_field(std::string& out, const Piece& piece, const FetchedRecord& record) const {
  const wire::Record& content = record.content;
  switch (piece.field) {
    case 't': return append_bytes(out, piece.style, as_bytes(record.partition.topic));
    case 'p': return append_integer(out, record.partition.index);
    case 'o': return append_integer(out, record.offset);
    case 'k': return append_bytes(out, piece.style, content.key);
    case 's':  // %s, %S and %T are kcat's letters
    case 'v': return append_bytes(out, piece.style, content.value);
    case 'K': return append_integer(out, content.key ? std::ssize(*content.key) : -1);
    case 'S':
    case 'V': return append_integer(out, content.value ? std::ssize(*content.value) : -1);
    case 'H': return append_integer(out, content.header_count);
    case 'T':
    case 'd':
      out += piece.style == Style::iso ? iso_time(record.timestamp) : std::to_string(record.timestamp);
      return;
    case 'h': {
      wire::HeaderIterator headers(content);
      for (const char* separator = ""; const auto header = headers.next(); separator = ",") {
        append_bytes(out.append(separator), Style::plain, as_bytes(header->key));
        if (header->value) append_bytes(out.append("="), piece.style, header->value);
      }
      return;
    }
    default: return;
  }
}

void RecordFormat::append(std::string& out, const FetchedRecord& record) const {
  if (pieces_.empty()) return append_json_record(out, record);
  for (const Piece& piece : pieces_) append_field(out.append(piece.text), piece, record);
}

}  // namespace esc::esctl
