#include "esc/broker/denials.h"

#include <algorithm>
#include <iterator>

#include "esc/base/text.h"
#include "esc/io/clock.h"

namespace esc::broker {
namespace {

constexpr std::size_t kLoggedBytes = 255;  // the longest topic name fits
constexpr std::size_t kLoggedClientIdBytes = 100;
constexpr Nanos kLogRepetitionAfter = 10 * kSecond;
// After a burst of one line for each entry of the table, the log gets five lines a second.
constexpr Nanos kSustainedLineEvery = 200 * kMillisecond;
// A burst is paced, because the logger drops lines when its ring is full.
constexpr Nanos kPeakLineEvery = 5 * kMillisecond;
constexpr Nanos kPeakWindow = 20 * kPeakLineEvery;

}  // namespace

std::string_view logged_name(auth::ResourceType type) {
  if (type == auth::ResourceType::topic) return "topic";
  if (type == auth::ResourceType::group) return "group";
  return type == auth::ResourceType::transactional_id ? "transactional-id" : "cluster";
}

void Denials::note(const ClientIdentity& client, const Missing& missing) {
  const Nanos now = clock_.now();
  const std::string_view name = cut(missing.name, auth::kResourceBytesMax);
  const auto owner = principals_.try_emplace(client.principal).first;
  Principal& principal = owner->second;
  auto found =
      principal.index.find(Key(missing.operation, missing.type, missing.rejected, client.host, name));
  if (found == principal.index.end()) {
    principal.waiting.push_back({.denial = {.principal = client.principal,
                                            .host = client.host,
                                            .operation = missing.operation,
                                            .type = missing.type,
                                            .name = std::string(name),
                                            .rejected = missing.rejected,
                                            .list_only = list_only_}});
    const auto added = std::prev(principal.waiting.end());
    found = principal.index.emplace(key_of(added->denial), added).first;
    ++count_;
    ++waiting_;
  }
  Entry& entry = *found->second;
  ++entry.denial.times;
  entry.denial.last = clock_.wall_ms();
  entry.address = client.address;
  entry.client_id = cut(missing.client_id, kLoggedClientIdBytes);
  entry.api = missing.api;
  if (entry.logged) {
    principal.logged.splice(principal.logged.end(), principal.logged, found->second);
    if (waiting_ == 0 && now - entry.logged_at >= kLogRepetitionAfter && take_line(now, kCountMax / 2))
      write(entry, now);
  }
  do_work(now);
  if (count_ > kCountMax) drop_one(owner);
}

void Denials::do_work(Nanos now) {
  while (waiting_ > 0 && take_line(now, 0)) {
    const auto waits = [](const auto& each) { return !each.second.waiting.empty(); };
    auto next = std::find_if(principals_.upper_bound(last_logged_principal_), principals_.end(), waits);
    if (next == principals_.end()) next = std::ranges::find_if(principals_, waits);
    last_logged_principal_ = next->first;
    Principal& principal = next->second;
    write(principal.waiting.front(), now);
    principal.logged.splice(principal.logged.end(), principal.waiting, principal.waiting.begin());
    --waiting_;
  }
}

std::vector<Denial> Denials::all() const {
  std::vector<Denial> denials;
  denials.reserve(count_);
  for (const auto& [name, principal] : principals_)
    for (const auto& [key, entry] : principal.index) denials.push_back(entry->denial);
  std::ranges::sort(denials, std::ranges::greater(), &Denial::last);
  return denials;
}

Denials::Key Denials::key_of(const Denial& denial) {
  return {denial.operation, denial.type, denial.rejected, denial.host, denial.name};
}

void Denials::drop_one(Principals::iterator grown) {
  const auto size_of = [](const auto& each) { return each.second.index.size(); };
  // The shortcut saves a search for each request of a client that keeps using new names.
  const bool has_half = size_of(*grown) * 2 > count_;
  const auto largest = has_half ? grown : std::ranges::max_element(principals_, {}, size_of);
  Principal& principal = largest->second;
  std::list<Entry>& entries = principal.logged.empty() ? principal.waiting : principal.logged;
  if (!entries.front().logged) --waiting_;
  principal.index.erase(key_of(entries.front().denial));
  entries.pop_front();
  --count_;
  ++dropped_;
  log_.log_limited(drop_limiter_, obs::LogLevel::warn, "refusals_dropped",
                   {{"principal", cut(largest->first, kLoggedBytes)},
                    {"list_only", list_only_},
                    {"limit", kCountMax},
                    {"dropped_total", dropped_},
                    {"fix",
                     "give the principal a prefixed ACL, or correct the client; its list of denied requests "
                     "is incomplete"}});
  if (principal.index.empty()) principals_.erase(largest);
}

bool Denials::take_line(Nanos now, std::size_t reserve) {
  const Nanos sustained = std::max(sustained_full_at_, now) + kSustainedLineEvery;
  const Nanos peak = std::max(peak_full_at_, now) + kPeakLineEvery;
  if (sustained - now > static_cast<Nanos>(kCountMax - reserve) * kSustainedLineEvery ||
      peak - now > kPeakWindow)
    return false;
  sustained_full_at_ = sustained;
  peak_full_at_ = peak;
  return true;
}

void Denials::write(Entry& entry, Nanos now) {
  const Denial& denial = entry.denial;
  entry.logged = true;
  entry.logged_at = now;
  log_.warn(denial.rejected ? "access_refused" : "access_would_be_refused",
            {{"principal", cut(denial.principal, kLoggedBytes)},
             {"client", entry.address},
             {"client_id", entry.client_id},
             {"api", entry.api},
             {"operation", auth::name_of(denial.operation)},
             {"resource", logged_name(denial.type)},
             {"name", cut(denial.name, kLoggedBytes)},
             {"refusals_total", total_.value()},
             {"times", denial.times},
             {"list_only", list_only_}});
}

}  // namespace esc::broker
