// Who did what, from where, and whether it was done: lines of the log that no log.level keeps back.
//
// The first of its kind is written at once. What is the same within ten seconds is counted, and told by one
// more line then. Nobody waits: a line that finds the log full, or too many others, is dropped and counted.
//
// Where audit.topic is on, each line is kept until it is in the topic, too (src/broker/admin/audit_topic.h).
//
// Threading: one core. Memory: some 300 bytes for each line of the last ten seconds, 1,000 at the most; the
// same for each that waits for the topic, 5,000 at the most.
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

// Only nodes write there, as long as the audit does: see CoreContext::has_audit_topic().
inline constexpr std::string_view kAuditTopic = "__audit";

class Audit {
 public:
  // What a client did, in words of the log. Users' text may be in `name` and `detail`.
  struct Deed {
    std::string_view act;              // "login", "create_topic"
    std::string_view result = "done";  // or how it was refused
    std::string_view name{};           // of what it was done to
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

  // `missing` counts what the topic lacks; null: there is none.
  Audit(obs::LogSource log, io::Clock& clock, obs::Counter& dropped, bool on, obs::Counter* missing = nullptr)
      : log_(log), clock_(clock), dropped_(dropped), missing_(missing), on_(on) {}

  // Else all of it is without effect.
  [[nodiscard]] bool on() const { return on_; }
  void note(const ClientIdentity& client, const Deed& deed);
  // Writes how often things were repeated, once their ten seconds are over.
  void do_work(Nanos now);
  // What the topic does not have yet, the oldest first. Whoever has brought it there takes it out.
  [[nodiscard]] std::deque<Reported>& for_topic() { return for_topic_; }

 private:
  struct Seen {
    Nanos since = 0;
    std::uint64_t repeats = 0;
  };
  void write(const Line& line, std::uint64_t times);

  obs::LogSource log_;
  io::Clock& clock_;
  obs::Counter& dropped_;
  obs::Counter* const missing_;
  const bool on_;
  std::map<Line, Seen> seen_;
  std::size_t denials_ = 0;  // of these
  Nanos next_look_ = 0;
  std::deque<Reported> for_topic_;
};

}  // namespace esc::broker
