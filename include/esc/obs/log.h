// The server log. Each line has an event name and key=value fields, formatted as text or JSON.
//
//   log.warn("connection_refused", {{"peer", address}, {"open", open_count}, {"limit", limit}});
//   -> 2026-03-01T12:00:00.123456Z WARN  core0 connection_refused peer=10.0.0.7:4711 open=5000 limit=5000
//
// In asynchronous mode, logging never blocks or allocates. The caller formats the line into a fixed-size slot
// of a bounded lock-free ring, and a housekeeping thread writes it with Logger::drain(). If the ring is full,
// the line is dropped, and drain() later reports the number of dropped lines. In synchronous mode (startup,
// tools) the caller writes each line immediately.
//
// Threading: any thread may log through its own LogSource. One thread drains at a time, and a concurrent
// drain() returns immediately. Call set_synchronous() only while no other thread logs.
// Ownership: the Logger outlives its sources. There is no global logger; pass LogSource down by value.
#pragma once

#include <atomic>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <string_view>
#include <variant>

#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/base/units.h"

namespace esc::obs {

enum class LogLevel : std::uint8_t { debug, info, warn, error, off };
[[nodiscard]] std::string_view to_string(LogLevel level);

enum class LogFormat : std::uint8_t { text, json };

// One key=value of a line. Keys are snake_case literals. Text is borrowed for the duration of the call.
class Field {
 public:
  using Value = std::variant<std::int64_t, std::uint64_t, double, bool, std::string_view>;

  Field(std::string_view name, bool v) : key(name), value(v) {}
  Field(std::string_view name, double v) : key(name), value(v) {}
  Field(std::string_view name, std::string_view v) : key(name), value(v) {}
  Field(std::string_view name, const char* v) : key(name), value(std::string_view(v)) {}
  Field(std::string_view name, Errc v) : key(name), value(esc::to_string(v)) {}
  template <std::signed_integral T>
  Field(std::string_view name, T v) : key(name), value(static_cast<std::int64_t>(v)) {}
  template <std::unsigned_integral T>
    requires(!std::same_as<T, bool>)
  Field(std::string_view name, T v) : key(name), value(static_cast<std::uint64_t>(v)) {}
  template <class Tag, class Rep>
  Field(std::string_view name, Strong<Tag, Rep> v) : Field(name, v.value()) {}

  std::string_view key;
  Value value;
};
using Fields = std::initializer_list<Field>;

class RecentLog;

struct LoggerOptions {
  LogLevel level = LogLevel::info;
  LogFormat format = LogFormat::text;
  int fd = 2;                      // stderr; not closed by the Logger
  std::uint32_t ring_lines = 512;  // capacity of the ring in 1 KiB lines; must be a power of two
  bool synchronous = true;         // the server switches to asynchronous mode before the data cores start
  // Nanoseconds since the epoch. Replaceable, so that simulated code can log in simulated time.
  Nanos (*wall_nanos)() = nullptr;  // null selects CLOCK_REALTIME
  RecentLog* recent = nullptr;      // gets a copy of each line; outlives the Logger
};

class Logger;

// The state of one rate limit for LogSource::log_limited(). The object that logs owns the limiter, and keeps
// one for each kind of message that it limits separately. A limiter allows at most `burst` lines per
// `interval`. The next line that is logged reports the omitted lines as suppressed=<count>.
struct LogLimiter {
  std::uint32_t burst = 5;
  Nanos interval = 10 * kSecond;
  // Private to LogSource:
  Nanos window_start = 0;
  std::uint32_t passed = 0;
  std::uint64_t suppressed = 0;
};

// A cheap handle that logs under a source name such as "core0" or "main". A default-constructed handle
// discards all lines.
class LogSource {
 public:
  LogSource() = default;
  LogSource(Logger& logger, std::string_view name);  // the first 15 bytes of the name are kept

  [[nodiscard]] bool enabled(LogLevel level) const;
  // Sets the level of the Logger, which affects all its sources.
  void set_level(LogLevel level) const;
  void log(LogLevel level, std::string_view event, Fields fields = {}) const;
  void debug(std::string_view event, Fields fields = {}) const { log(LogLevel::debug, event, fields); }
  void info(std::string_view event, Fields fields = {}) const { log(LogLevel::info, event, fields); }
  void warn(std::string_view event, Fields fields = {}) const { log(LogLevel::warn, event, fields); }
  void error(std::string_view event, Fields fields = {}) const { log(LogLevel::error, event, fields); }
  // Logs the line regardless of the log level.
  void always(std::string_view event, Fields fields) const;
  // Logs with a rate limit and returns true if the line was logged. Use it for anything that a client can
  // trigger.
  bool log_limited(LogLimiter& limiter, LogLevel level, std::string_view event, Fields fields = {}) const;

 private:
  void emit(LogLevel level, std::string_view event, Fields fields, std::uint64_t suppressed) const;

  Logger* logger_ = nullptr;
  char name_[16] = {};
};

class Logger {
 public:
  explicit Logger(const LoggerOptions& options = {});
  ~Logger();  // writes the remaining lines
  Logger(const Logger&) = delete;
  Logger& operator=(const Logger&) = delete;

  [[nodiscard]] LogSource source(std::string_view name) { return LogSource(*this, name); }

  // Writes the queued lines, at most as many as the ring can hold, and returns their number.
  std::size_t drain();
  void set_synchronous(bool synchronous);
  void set_level(LogLevel level) { level_.store(level, std::memory_order_relaxed); }
  [[nodiscard]] LogLevel level() const { return level_.load(std::memory_order_relaxed); }
  // Returns the number of lines dropped since startup because the ring was full.
  [[nodiscard]] std::uint64_t dropped() const { return dropped_.load(std::memory_order_relaxed); }

 private:
  friend class LogSource;
  struct Slot;

  [[nodiscard]] Nanos now() const { return wall_nanos_(); }
  [[nodiscard]] Slot* claim();
  void write_line(const char* text, std::size_t length);
  void write_dropped_note();

  std::atomic<LogLevel> level_;
  const LogFormat format_;
  const int fd_;
  RecentLog* const recent_;
  Nanos (*const wall_nanos_)();
  std::atomic<bool> synchronous_;
  std::atomic_flag draining_ = ATOMIC_FLAG_INIT;
  std::uint64_t dropped_reported_ = 0;  // owned by the draining thread
  const std::uint64_t mask_;
  std::unique_ptr<Slot[]> slots_;
  alignas(64) std::atomic<std::uint64_t> tail_{0};  // the ring position that the next logging thread claims
  alignas(64) std::uint64_t head_ = 0;              // owned by the draining thread
  std::atomic<std::uint64_t> dropped_{0};
};

}  // namespace esc::obs
