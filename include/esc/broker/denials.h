// A table of the distinct permissions that clients lacked. An operator reads them in the server log or
// through the DescribeRefusals API to find missing ACLs.
//
// Each new entry is logged. Lines that exceed the rate limit are queued and written round-robin by principal.
// A repetition is counted, and logged again only if the rate limit has spare capacity. A full table evicts an
// entry of the principal with the most entries, so one principal cannot displace all others.
//
// Threading: one core. Memory: about 500 bytes per entry, or 2 KiB with the longest names.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "esc/auth/acl.h"
#include "esc/base/units.h"
#include "esc/broker/client_identity.h"
#include "esc/obs/log.h"
#include "esc/obs/metrics.h"

namespace esc::io {
class Clock;
}

namespace esc::broker {

// Returns the name of a resource type for the server log and audit entries, such as "transactional-id".
[[nodiscard]] std::string_view logged_name(auth::ResourceType type);

struct Denial {
  std::string principal;
  std::string host;
  auth::Operation operation{};
  auth::ResourceType type{};
  std::string name;       // The resource name, truncated to the maximum length of a name in an ACL.
  bool rejected = false;  // false if the operation was allowed because of observe mode
  // True if the missing permission does not fail the request, but only hides the resource from a listing.
  bool list_only = false;
  std::uint64_t times = 0;
  WallMs last = 0;
};

class Denials {
 public:
  static constexpr std::size_t kCountMax = 2000;

  struct Missing {
    auth::Operation operation{};
    auth::ResourceType type{};
    std::string_view name;
    bool rejected = false;
    std::string_view api{};  // must outlive the table
    std::string_view client_id{};
  };

  // `total` is the denial counter to show in log lines. `list_only` is copied to every entry.
  Denials(obs::LogSource log, io::Clock& clock, const obs::Counter& total, bool list_only)
      : log_(log), clock_(clock), total_(total), list_only_(list_only) {}
  Denials(const Denials&) = delete;
  Denials& operator=(const Denials&) = delete;

  void note(const ClientIdentity& client, const Missing& missing);
  // Writes queued log lines as the rate limit allows.
  void do_work(Nanos now);
  // Returns all entries, most recently seen first.
  [[nodiscard]] std::vector<Denial> all() const;
  // Returns the number of entries that were evicted because the table was full.
  [[nodiscard]] std::uint64_t dropped() const { return dropped_; }

 private:
  struct Entry {
    Denial denial;
    // The address, client id and API of the latest request, for the next log line.
    std::string address{};
    std::string client_id{};
    std::string_view api{};
    bool logged = false;
    Nanos logged_at = 0;
  };
  // The fields are the operation, resource type, Denial::rejected, host and resource name. The two string
  // views point into the Entry.
  using Key = std::tuple<auth::Operation, auth::ResourceType, bool, std::string_view, std::string_view>;
  struct Principal {
    std::list<Entry> waiting;  // not yet logged, the oldest first
    std::list<Entry> logged;   // the least recently seen first
    std::map<Key, std::list<Entry>::iterator> index;
  };
  using Principals = std::map<std::string, Principal, std::less<>>;

  [[nodiscard]] static Key key_of(const Denial& denial);
  void drop_one(Principals::iterator grown);
  // Returns true if the rate limit allows one more log line, and counts that line. The limit on the sustained
  // rate must also leave room for `reserve` further lines.
  [[nodiscard]] bool take_line(Nanos now, std::size_t reserve);
  void write(Entry& entry, Nanos now);

  obs::LogSource log_;
  io::Clock& clock_;
  const obs::Counter& total_;
  const bool list_only_;
  Principals principals_;
  std::size_t count_ = 0;
  std::size_t waiting_ = 0;
  std::string last_logged_principal_;  // the principal whose waiting entry was logged last
  std::uint64_t dropped_ = 0;
  obs::LogLimiter drop_limiter_{.burst = 1, .interval = 60 * kSecond};
  // Two token buckets limit the log lines, one for the sustained rate and one for the peak rate. Each bucket
  // is represented by the time at which it will be full again.
  Nanos sustained_full_at_ = 0;
  Nanos peak_full_at_ = 0;
};

}  // namespace esc::broker
