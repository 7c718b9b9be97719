#include "services.h"

namespace esc::http {

SharedServices::SharedServices(boost::asio::io_context& context, const SiteOptions& site)
    : options(site),
      local{.node = site.node,
            .cluster_id = site.cluster_id,
            .requires_authentication = site.requires_authentication,
            .kafka_address = site.kafka_address,
            .metrics = site.metrics,
            .history = site.history},
      connector(context, {.own_address = site.kafka_address,
                          .secret = site.secret,
                          .previous_secret = site.previous_secret,
                          .tls = site.kafka_tls,
                          .advertised_address = site.advertised_address}),
      nodes(connector),
      http_authenticator(site, nodes, connector.password()),
      single_sign_on(site, nodes, connector.password()),
      addresses(connector.password()),
      scan_throttle(site.metrics),
      survey(nodes, local) {}

Outcome<std::shared_ptr<Services>> ServicesByUser::of(const AuthenticatedUser& visitor,
                                                      const std::string& host) {
  const std::string& user = visitor.user;
  async_client::Caller caller{.user = user.empty() ? std::string(auth::kNobody) : user, .host = host};
  if (!visitor.is_local()) caller.token_groups = visitor.groups;
  if (!users_.contains(caller.user)) {
    forget_idle();
    if (users_.size() >= kUsersMax && !evict_user() && !user.empty()) {  // the login page is always served
      shared_services_.options.usage->reject(obs::HttpUsage::Limit::users, "user " + user);
      return reject(503, 50301, "too many users are active on this node: try again later");
    }
    users_[caller.user].services = std::make_shared<UserServices>(shared_services_);
  }
  Kept<UserServices>& owner = users_[caller.user];
  if (!callers_.contains(caller)) {
    if (callers_.size() >= kCallersKept) evict_caller();
    callers_[caller].services = std::make_shared<Services>(shared_services_, *owner.services, caller);
  }
  Kept<Services>& kept = callers_[caller];
  owner.asked = kept.asked = Clock::now();
  return kept.services;
}

// The server's connection limit bounds the number of callers with a request in progress.
void ServicesByUser::evict_caller() {
  auto oldest = callers_.end();
  for (auto each = callers_.begin(); each != callers_.end(); ++each) {
    if (each->second.services.use_count() > 1) continue;
    if (oldest == callers_.end() || each->second.asked < oldest->second.asked) oldest = each;
  }
  if (oldest != callers_.end()) callers_.erase(oldest);
}

bool ServicesByUser::is_active(const std::string& user) const {
  for (auto each = callers_.lower_bound({.user = user}); each != callers_.end() && each->first.user == user;
       ++each)
    if (each->second.services.use_count() > 1) return true;
  return users_.at(user).services->consumers.count() > 0;
}

bool ServicesByUser::evict_user() {
  auto oldest = users_.end();
  for (auto each = users_.begin(); each != users_.end(); ++each) {
    if ((oldest == users_.end() || each->second.asked < oldest->second.asked) && !is_active(each->first))
      oldest = each;
  }
  if (oldest == users_.end()) return false;
  std::erase_if(callers_, [&](const auto& entry) { return entry.first.user == oldest->first; });
  users_.erase(oldest);
  return true;
}

// After twice the idle timeout, a user's consumer instances have left their groups.
void ServicesByUser::forget_idle() {
  const auto since = Clock::now() - 2 * std::chrono::nanoseconds(shared_services_.options.consumer_idle);
  std::erase_if(callers_, [&](const auto& entry) {
    return entry.second.services.use_count() == 1 && entry.second.asked < since;
  });
  std::erase_if(users_, [&](const auto& entry) {
    const auto caller = callers_.lower_bound(async_client::Caller{.user = entry.first});
    return entry.second.asked < since && (caller == callers_.end() || caller->first.user != entry.first);
  });
  shared_services_.links->close_idle_since(since);
}

Task<void> ServicesByUser::measure() {
  using Limit = obs::HttpUsage::Limit;
  obs::HttpUsage& usage = *shared_services_.options.usage;
  while (true) {
    co_await shared_services_.nodes.pause(kSecond);
    forget_idle();
    usage.measure(Limit::streams, shared_services_.streams, Services::kStreamsMax);
    std::size_t active = 0;
    std::size_t most = 0;
    std::string largest;
    for (const auto& [user, kept] : users_) {
      if (is_active(user)) ++active;
      if (kept.services->consumers.count() <= most) continue;
      most = kept.services->consumers.count();
      largest = "user " + user;
    }
    usage.measure(Limit::users, active, kUsersMax);
    usage.measure(Limit::consumers, most, Consumers::kCountMax, largest);
  }
}

}  // namespace esc::http
