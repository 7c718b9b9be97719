#include "esc/broker/audit.h"

#include <algorithm>
#include <utility>

#include "esc/base/text.h"
#include "esc/io/clock.h"

namespace esc::broker {
namespace {

constexpr Nanos kRepeatsWithin = 10 * kSecond;
constexpr Nanos kAuditLookEvery = kSecond;
constexpr std::size_t kLinesMax = 1000;
// Rejected actions get only half of the table, so a client that tries many names cannot crowd out other
// entries.
constexpr std::size_t kDenialsMax = kLinesMax / 2;
constexpr std::size_t kAuditBytesShown = 200;
constexpr std::size_t kForTopicMax = 5000;

}  // namespace

void Audit::configure(bool to_log, bool to_topic) {
  const Mode wanted = to_topic ? Mode::topic : to_log ? Mode::log : Mode::off;
  if (std::exchange(wanted_, wanted) != wanted) wanted_at_ = clock_.now();
  mode_ = std::max(mode_, wanted);
}

void Audit::note(const ClientIdentity& client, const AuditedAction& deed) {
  if (!on()) return;
  Line line{.act = std::string(deed.act),
            .result = std::string(deed.result),
            .principal = std::string(cut(client.principal, kAuditBytesShown)),
            .host = client.host,
            .name = std::string(cut(deed.name, kAuditBytesShown)),
            .detail = std::string(cut(deed.detail, kAuditBytesShown)),
            .operation = std::string(deed.operation)};
  if (const auto found = seen_.find(line); found != seen_.end()) {
    ++found->second.repeats;
    return;
  }
  const bool rejected = deed.result != "done";
  if (seen_.size() >= kLinesMax || (rejected && denials_ >= kDenialsMax)) return dropped_.add();
  write(line, 1);
  if (rejected) ++denials_;
  seen_.emplace(std::move(line), Seen{.since = clock_.now()});
}

void Audit::do_work(Nanos now) {
  if (mode_ != wanted_ && now - wanted_at_ >= kEndsAfter) mode_ = wanted_;
  if (seen_.empty() || now < next_look_) return;
  next_look_ = now + kAuditLookEvery;
  std::erase_if(seen_, [&](const auto& each) {
    const auto& [line, seen] = each;
    if (now - seen.since < kRepeatsWithin) return false;
    if (seen.repeats > 0) write(line, seen.repeats);
    if (line.result != "done") --denials_;
    return true;
  });
}

void Audit::write(const Line& line, std::uint64_t times) {
  const auto log = [&](auto... more) {
    log_.always("audit", {{"act", std::string_view(line.act)},
                          {"result", std::string_view(line.result)},
                          {"principal", std::string_view(line.principal)},
                          {"host", std::string_view(line.host)},
                          {"name", std::string_view(line.name)},
                          {"detail", std::string_view(line.detail)},
                          {"times", times},
                          more...});
  };
  if (line.operation.empty())
    log();
  else
    log(obs::Field("operation", std::string_view(line.operation)));
  if (!has_topic()) return;
  if (for_topic_.size() >= kForTopicMax) return missing_.add(1);
  for_topic_.push_back({.time = clock_.wall_ms(), .line = line, .times = times});
}

}  // namespace esc::broker
