// The audit log of one core. An entry holds a client's principal and host, an action and its result. Entries
// go to the server log regardless of log.level.
//
// The first occurrence of an entry is written immediately. Repetitions within the next ten seconds are
// counted and then reported in one more line. Auditing never blocks. An entry is dropped and counted if the
// logger's buffer or the table of recent entries is full.
//
// If audit.topic is enabled, each entry is also queued for the audit topic (src/broker/admin/audit_topic.h).
//
// Threading: one core. Memory: about 300 bytes per entry, for at most 1,000 recent and 5,000 queued entries.
#pragma once

#include <compare>
#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <string_view>

#include "esc/base/units.h"
#include "esc/broker/client_identity.h"
#include "esc/obs/log.h"
#include "esc/obs/metrics.h"

namespace esc::io {
class Clock;
}

namespace esc::broker {

// Clients cannot write to this topic while CoreContext::has_audit_topic() is true.
inline constexpr std::string_view kAuditTopic = "__audit";

class Audit {
 public:
  // An action of a client. `name` and `detail` may contain untrusted text.
  struct AuditedAction {
    std::string_view act;              // for example "login" or "create_topic"
    std::string_view result = "done";  // "done", or the reason for the rejection
    std::string_view name{};           // the name of the affected resource
    std::string_view detail{};
    std::string_view operation{};  // only for a denial: the ACL operation that the client lacked
  };

  struct Line {
    std::string act, result, principal, host, name, detail, operation;
    auto operator<=>(const Line&) const = default;
  };
  struct Reported {
    WallMs time = 0;
    Line line;
    std::uint64_t times = 1;
  };

  // Auditing continues for this long after it is turned off, so that it records that change.
  static constexpr Nanos kEndsAfter = 15 * kSecond;

  // `missing` counts the entries that did not fit into the queue for the audit topic.
  Audit(obs::LogSource log, io::Clock& clock, obs::Counter& dropped, obs::Counter& missing)
      : log_(log), clock_(clock), dropped_(dropped), missing_(missing) {}

  // Takes the values of audit.log and audit.topic.
  void configure(bool to_log, bool to_topic);
  [[nodiscard]] bool has_topic() const { return mode_ == Mode::topic; }
  // Returns true if auditing is enabled. Otherwise note() does nothing.
  [[nodiscard]] bool on() const { return mode_ != Mode::off; }
  void note(const ClientIdentity& client, const AuditedAction& deed);
  // Writes the repetition counts of the entries whose ten-second window has ended.
  void do_work(Nanos now);
  // Returns the entries that are not yet in the audit topic, oldest first. The caller removes an entry after
  // storing it.
  [[nodiscard]] std::deque<Reported>& for_topic() { return for_topic_; }

 private:
  enum class Mode : std::uint8_t { off, log, topic };
  struct Seen {
    Nanos since = 0;
    std::uint64_t repeats = 0;
  };
  void write(const Line& line, std::uint64_t times);

  obs::LogSource log_;
  io::Clock& clock_;
  obs::Counter& dropped_;
  obs::Counter& missing_;
  Mode mode_ = Mode::off;
  Mode wanted_ = Mode::off;
  Nanos wanted_at_ = 0;
  std::map<Line, Seen> seen_;
  std::size_t denials_ = 0;  // the number of rejected actions in `seen_`
  Nanos next_look_ = 0;
  std::deque<Reported> for_topic_;
};

}  // namespace esc::broker
