#include "quotas.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "../core/every_core.h"
#include "connection.h"
#include "esc/auth/acl.h"
#include "esc/auth/node_access.h"

namespace esc::broker {
namespace {

using Entity = catalog::QuotaEntity;

constexpr Nanos kReportEvery = 100 * kMillisecond;
// Requests are frequent and small. Topic mutations and connections come in bursts, for which Kafka also
// allows ten seconds of quota.
constexpr Nanos kBurstOfRequests = kSecond;
constexpr Nanos kBurstOfOthers = 10 * kSecond;
// The request time throttle is short because it also delays heartbeats.
constexpr Nanos kWaitForTimeMax = kSecond;
// After a longer wait, clients would consider the node dead. Fetches and mutations check the debt themselves.
constexpr Nanos kThrottleMax = 30 * kSecond;
// A producer waits for the whole debt, so that connections take turns.
constexpr Nanos kProduceThrottleMax = 600 * kSecond;
constexpr Nanos kResponseDelayMax = 5 * kSecond;  // below the request timeout of stock clients
// Unused meters are removed once there are this many meters.
constexpr std::size_t kMetersKept = 1'000;
constexpr std::size_t kMetersMax = 20'000;

Nanos burst_of(catalog::QuotaKind kind) {
  const bool in_bunches = kind == catalog::QuotaKind::mutations || kind == catalog::QuotaKind::connections;
  return in_bunches ? kBurstOfOthers : kBurstOfRequests;
}

Nanos throttle_for(catalog::QuotaKind kind, Nanos debt) {
  if (kind == catalog::QuotaKind::produced_bytes) return std::min(debt, kProduceThrottleMax);
  // The wait exceeds a second only if the client has so many connections that its debt keeps growing.
  if (kind == catalog::QuotaKind::request_time)
    return std::min(debt, std::clamp(debt - kThrottleMax, kWaitForTimeMax, kThrottleMax));
  return std::min(debt, kThrottleMax);
}

const ClientQuotas::CoreShare* quota_share(const Connection* client, catalog::QuotaKind kind) {
  if (client == nullptr || client->quotas == nullptr) return nullptr;
  const ClientQuotas::CoreShare& share = client->quotas->shares[std::to_underlying(kind)];
  return share.meter == nullptr ? nullptr : &share;
}

}  // namespace

Quotas::Quotas(CoreContext& context) : context_(context) {
  timer_.context = this;
  timer_.fire = [](io::Timer& timer) { static_cast<Quotas*>(timer.context)->notify(); };
}

Quotas::~Quotas() {
  context_.env().clock.disarm(timer_);
}

// --- a client's request -------------------------------------------------------------------------------

void Quotas::recognize(Connection& client, std::string_view client_id) {
  if (client.login().missing) return;
  const ClientQuotas* const known = client.quotas.get();
  const bool holds = known != nullptr && known->version == context_.cluster().quotas_version() &&
                     known->client_id == client_id;
  if (holds) return;
  const bool is_new = known == nullptr;
  const bool produced_before_move = !is_new && known->version == 0 && known->has_produced;
  client.quotas = find(client.client(), client_id);
  client.quotas->has_produced = produced_before_move;
  if (is_new)
    delay_responses(client, throttle_for(catalog::QuotaKind::request_time,
                                         debt(&client, catalog::QuotaKind::request_time)));
}

void Quotas::delay_responses(Connection& client, Nanos wait) const {
  if (wait >= kMillisecond)
    client.delay_responses(context_.env().clock.now() + std::min(wait, kResponseDelayMax));
}

bool Quotas::count_produce(Connection* client, std::uint32_t bytes, bool has_response) {
  if (client == nullptr || client->quotas == nullptr) return true;
  const Nanos owed = debt(client, catalog::QuotaKind::produced_bytes);
  // A producer with acks=0 would lose a rejected request, so it is only throttled.
  if (has_response && owed > kBacklogMax) {
    delay_responses(*client, owed);  // delays the close, too, so that the client does not retry at once
    client->end_soon();
    return false;
  }
  const bool is_first = !std::exchange(client->quotas->has_produced, true);
  if (is_first && has_response) delay_responses(*client, owed);
  count(client, catalog::QuotaKind::produced_bytes, bytes);
  return true;
}

void Quotas::count(const Connection* client, catalog::QuotaKind kind, double amount) {
  const ClientQuotas::CoreShare* const share = quota_share(client, kind);
  if (share != nullptr) charge(share->meter, QuotaMeter::price(amount, share->rate));
}

Nanos Quotas::debt(const Connection* client, catalog::QuotaKind kind) const {
  const ClientQuotas::CoreShare* const share = any() ? quota_share(client, kind) : nullptr;
  return share == nullptr ? 0 : share->meter->meter.debt(context_.env().clock.now());
}

std::uint32_t Quotas::fetch_bytes_max(const Connection* client) const {
  const ClientQuotas::CoreShare* const share =
      any() ? quota_share(client, catalog::QuotaKind::fetched_bytes) : nullptr;
  const double bytes_max = UINT32_MAX;
  return share == nullptr ? UINT32_MAX : static_cast<std::uint32_t>(std::min(share->rate, bytes_max));
}

std::int32_t Quotas::hold_up(Connection* client, std::optional<catalog::QuotaKind> kind) {
  Nanos wait = throttle_for(catalog::QuotaKind::request_time, debt(client, catalog::QuotaKind::request_time));
  if (kind) wait = std::max(wait, throttle_for(*kind, debt(client, *kind)));
  if (wait < kMillisecond) return 0;
  context_.metrics().throttle.record(static_cast<std::uint64_t>(wait));
  client->hold(context_.env().clock.now() + wait);
  return static_cast<std::int32_t>(wait / kMillisecond);
}

// --- quota lookup --------------------------------------------------------------------------------------

// For each kind of quota, uses the first entity that defines it, in Kafka's order of precedence.
std::unique_ptr<ClientQuotas> Quotas::find(const ClientIdentity& client, std::string_view client_id) {
  auto found = std::make_unique<ClientQuotas>();
  found->version = context_.cluster().quotas_version();
  found->client_id = client_id;
  const std::string user = client.principal.substr(auth::kPrincipalPrefix.size());
  // The nodes' internal clients and admin socket clients are exempt.
  if (user.starts_with(auth::kNodeUserPrefix)) return found;
  constexpr std::uint8_t kBoth = Entity::kUser | Entity::kClient;
  const std::array<Entity, 8> in_order = {Entity{.named = kBoth, .user = user, .client = found->client_id},
                                          Entity{.named = kBoth, .user = user},
                                          Entity{.named = Entity::kUser, .user = user},
                                          Entity{.named = kBoth, .client = found->client_id},
                                          Entity{.named = kBoth},
                                          Entity{.named = Entity::kUser},
                                          Entity{.named = Entity::kClient, .client = found->client_id},
                                          Entity{.named = Entity::kClient}};
  const catalog::Catalog::Quotas& quotas = context_.cluster().catalog().quotas();
  for (const Entity& entity : in_order) {
    const auto quota = quotas.find(entity);
    if (quota == quotas.end()) continue;
    Entity who{.named = entity.named};
    if ((entity.named & Entity::kUser) != 0) who.user = user;
    if ((entity.named & Entity::kClient) != 0) who.client = found->client_id;
    for (const auto& [key, rate] : quota->second) {
      const auto* const place = std::ranges::find(catalog::kQuotaKeys, key);
      if (place == catalog::kQuotaKeys.end()) continue;
      const auto kind = static_cast<catalog::QuotaKind>(place - catalog::kQuotaKeys.begin());
      ClientQuotas::CoreShare& share = found->shares[std::to_underlying(kind)];
      if (share.meter == nullptr) share = {.meter = meter_at({.kind = kind, .who = who}, rate), .rate = rate};
    }
  }
  return found;
}

Nanos Quotas::reject_connection(const std::string& host) {
  if (!any() || host.empty()) return 0;
  const catalog::Catalog::Quotas& quotas = context_.cluster().catalog().quotas();
  const Entity who{.named = Entity::kAddress, .address = host};
  auto quota = quotas.find(who);
  if (quota == quotas.end()) quota = quotas.find(Entity{.named = Entity::kAddress});
  if (quota == quotas.end()) return 0;
  const double rate = quota->second.front().second;  // an address has no other quota
  const std::shared_ptr<SharedMeter> meter =
      meter_at({.kind = catalog::QuotaKind::connections, .who = who}, rate);
  const Nanos wait = meter->meter.debt(context_.env().clock.now());
  if (wait == 0) charge(meter, QuotaMeter::price(1, rate));
  return throttle_for(catalog::QuotaKind::connections, wait);
}

// --- usage accounting ----------------------------------------------------------------------------------

// Once there are too many meters, all new entities share one.
const std::shared_ptr<SharedMeter>& Quotas::meter_of(QuotaUse::Of of) {
  const auto known = meters_.find(of);
  if (known != meters_.end()) return known->second;
  const Nanos now = context_.env().clock.now();
  if (meters_.size() >= kMetersKept && now >= next_sweep_) {
    next_sweep_ = now + kSecond;
    std::erase_if(meters_, [now](const auto& each) {
      return each.second.use_count() == 1 && each.second->meter.is_fresh(now);
    });
  }
  if (meters_.size() >= kMetersMax) of.who = Entity{.named = of.who.named};
  std::shared_ptr<SharedMeter>& meter = meters_[of];
  if (meter == nullptr)
    meter = std::make_shared<SharedMeter>(SharedMeter{.of = of, .meter = QuotaMeter(burst_of(of.kind))});
  return meter;
}

const std::shared_ptr<SharedMeter>& Quotas::meter_at(QuotaUse::Of of, double rate) {
  const std::shared_ptr<SharedMeter>& shared = meter_of(std::move(of));
  const double before = std::exchange(shared->rate, rate);
  if (before > 0 && before < rate) {
    shared->meter.shorten_debt(before / rate, context_.env().clock.now());
    shared->unreported = static_cast<Nanos>(static_cast<double>(shared->unreported) * (before / rate));
  }
  return shared;
}

void Quotas::charge(const std::shared_ptr<SharedMeter>& meter, Nanos price) {
  const Nanos now = context_.env().clock.now();
  meter->meter.use(price, now);
  if (price == 0 || context_.router().cores() == 1) return;
  if (meter->unreported == 0) unreported_.push_back(meter);
  meter->unreported = std::min(meter->unreported + price, QuotaMeter::kDebtMax);
  if (!timer_.armed()) context_.env().clock.arm(timer_, now + kReportEvery);
}

void Quotas::notify() {
  std::vector<QuotaUse> uses;
  for (const auto& meter : std::exchange(unreported_, {}))
    uses.push_back({.of = meter->of, .price = std::exchange(meter->unreported, 0), .rate = meter->rate});
  if (context_.shutting_down()) return;
  notify_every_core<Quotas>(context_.router(), [from = this, uses = std::move(uses)](Quotas& target) {
    if (&target != from) target.add(uses);
  });
}

void Quotas::add(const std::vector<QuotaUse>& uses) {
  const Nanos now = context_.env().clock.now();
  for (const QuotaUse& use : uses) {
    meter_at(use.of, use.rate)->meter.use(use.price, now);
  }
}

}  // namespace esc::broker
