#include "line_format.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstring>
#include <ctime>

#include "esc/base/assert.h"
#include "esc/base/text.h"

namespace esc::obs {

namespace {

// Room kept free for `truncated=true`, the closing brace and the newline.
constexpr std::size_t kReserve = 32;

// Appends to a fixed buffer and records overflow. mark() and rewind() drop a partial field.
class Writer {
 public:
  explicit Writer(std::span<char> out) : out_(out), limit_(out.size() - kReserve) {}

  void text(std::string_view s) {
    if (overflow_ || s.size() > limit_ - used_) {
      overflow_ = true;
      return;
    }
    std::memcpy(out_.data() + used_, s.data(), s.size());
    used_ += s.size();
  }
  void byte(char c) { text({&c, 1}); }
  template <class Number>
  void number(Number value) {
    char digits[40];
    const auto [end, error] = std::to_chars(digits, digits + sizeof digits, value);
    text({digits, static_cast<std::size_t>(end - digits)});
  }
  void padded(std::uint64_t value, unsigned width) {
    char digits[20];
    ESC_ASSERT(width <= sizeof digits);
    for (unsigned i = width; i > 0; --i) {
      digits[i - 1] = static_cast<char>('0' + value % 10);
      value /= 10;
    }
    text({digits, width});
  }
  // A string in double quotes with JSON's escapes.
  void quoted(std::string_view s) {
    byte('"');
    EscapeRoom room;
    while (!s.empty() && !overflow_) text(take_escaped(TextPlace::json, s, room));
    byte('"');
  }

  [[nodiscard]] std::size_t mark() const { return used_; }
  [[nodiscard]] bool overflow() const { return overflow_; }
  void rewind(std::size_t mark) {
    used_ = mark;
    overflow_ = false;
  }
  // Appends the end of the line, using the reserved space.
  void finish(std::string_view s) {
    ESC_ASSERT(s.size() <= out_.size() - used_);
    std::memcpy(out_.data() + used_, s.data(), s.size());
    used_ += s.size();
  }

 private:
  std::span<char> out_;
  std::size_t limit_;
  std::size_t used_ = 0;
  bool overflow_ = false;
};

// RFC 3339 in UTC with microseconds.
void append_time(Writer& w, Nanos wall_nanos) {
  const std::time_t seconds = wall_nanos / kSecond;
  std::tm utc{};
  gmtime_r(&seconds, &utc);
  w.padded(static_cast<std::uint64_t>(utc.tm_year) + 1900, 4);
  w.byte('-');
  w.padded(static_cast<std::uint64_t>(utc.tm_mon) + 1, 2);
  w.byte('-');
  w.padded(static_cast<std::uint64_t>(utc.tm_mday), 2);
  w.byte('T');
  w.padded(static_cast<std::uint64_t>(utc.tm_hour), 2);
  w.byte(':');
  w.padded(static_cast<std::uint64_t>(utc.tm_min), 2);
  w.byte(':');
  w.padded(static_cast<std::uint64_t>(utc.tm_sec), 2);
  w.byte('.');
  w.padded(static_cast<std::uint64_t>(wall_nanos % kSecond / kMicrosecond), 6);
  w.byte('Z');
}

// A string needs quotes only if it would be ambiguous without them.
bool needs_quotes(std::string_view s) {
  if (s.empty() || s.find_first_of(" =") != std::string_view::npos) return true;
  EscapeRoom room;
  const std::size_t size = s.size();
  return take_escaped(TextPlace::json, s, room).size() != size;
}

void append_text(Writer& w, std::string_view text, LogFormat format) {
  format == LogFormat::json || needs_quotes(text) ? w.quoted(text) : w.text(text);
}

void append_value(Writer& w, const Field::Value& value, LogFormat format, std::size_t text_max) {
  std::visit(
      [&](const auto& v) {
        using T = std::decay_t<decltype(v)>;
        if constexpr (std::is_same_v<T, bool>) {
          w.text(v ? "true" : "false");
        } else if constexpr (std::is_same_v<T, std::string_view>) {
          append_text(w, cut(v, text_max), format);
        } else if constexpr (std::is_same_v<T, double>) {
          if (std::isfinite(v)) {
            w.number(v);
          } else {
            w.text(format == LogFormat::json ? "null" : "nan");
          }
        } else {
          w.number(v);
        }
      },
      value);
}

void append_field(Writer& w, const Field& field, LogFormat format, std::size_t text_max) {
  if (format == LogFormat::json) {
    w.byte(',');
    w.quoted(field.key);
    w.byte(':');
  } else {
    w.byte(' ');
    w.text(field.key);
    w.byte('=');
  }
  append_value(w, field.value, format, text_max);
}

void append_head(Writer& w, const LineInput& input) {
  const std::string_view level = to_string(input.level);
  if (input.format == LogFormat::json) {
    w.text("{\"time\":\"");
    append_time(w, input.wall_nanos);
    w.text("\",\"level\":\"");
    w.text(level);
    w.text("\",\"source\":");
    w.quoted(input.source);
    w.text(",\"event\":");
    w.quoted(input.event);
    return;
  }
  append_time(w, input.wall_nanos);
  w.byte(' ');
  for (const char c : level) w.byte(static_cast<char>(c - 'a' + 'A'));
  w.text(std::string_view("      ").substr(level.size()));
  w.text(input.source);
  w.byte(' ');
  w.text(input.event);
}

// Truncates strings to `text_max`. Returns false if a field did not fit, in which case the line ends before
// it.
bool append_fields(Writer& w, const LineInput& input, std::size_t text_max) {
  const auto append = [&](const Field& field) {
    const std::size_t mark = w.mark();
    append_field(w, field, input.format, text_max);
    if (!w.overflow()) return true;
    w.rewind(mark);
    return false;
  };
  return std::ranges::all_of(input.fields, append) &&
         (input.suppressed == 0 || append(Field("suppressed", input.suppressed)));
}

}  // namespace

std::size_t format_line(std::span<char> out, const LineInput& input) {
  ESC_ASSERT(out.size() >= kLineBytesMax);
  const bool json = input.format == LogFormat::json;
  Writer w(out.first(kLineBytesMax));
  LineInput head = input;
  head.event = input.event.substr(0, 100);  // so that the head alone can never overflow
  append_head(w, head);
  ESC_ASSERT(!w.overflow());
  // A long client-supplied value must not displace later fields, such as the cause and the advice.
  const std::size_t fields = w.mark();
  if (!append_fields(w, input, kLineBytesMax)) {
    for (const std::size_t text_max : {256, 64}) {
      w.rewind(fields);
      if (append_fields(w, input, text_max)) break;
    }
    w.finish(json ? ",\"truncated\":true" : " truncated=true");
  }
  w.finish(json ? "}\n" : "\n");
  return w.mark();
}

}  // namespace esc::obs
