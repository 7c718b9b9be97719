#include "services.h"

namespace esc::http {

namespace {

std::vector<auth::NodeAccess> node_users_of(const SiteOptions& site) {
  std::vector<auth::NodeAccess> users;
  for (const std::string* secret : {&site.secret, &site.previous_secret}) {
    if (!secret->empty()) users.push_back(auth::node_access(*secret));
  }
  return users;
}

}  // namespace

House::House(boost::asio::io_context& context, const SiteOptions& site)
    : options(site),
      node_users(node_users_of(site)),
      nodes(context, site.kafka_address, node_users),
      gate(site, nodes, node_users.empty() ? std::string() : node_users.front().password),
      courtesy(site.metrics),
      survey(nodes, site) {}

Outcome<std::shared_ptr<Services>> ServicesByUser::of(const std::string& user) {
  auto found = kept_.find(user);
  if (found == kept_.end()) {
    forget_idle();
    if (kept_.size() >= kUsersMax) {
      house_.options.usage->reject(obs::HttpUsage::Limit::users, "user " + user);
      return refuse(503, 50301, "too many users ask at the same time");
    }
    const std::string acts_for = user.empty() ? std::string(auth::kNobody) : user;
    found = kept_.emplace(user, Kept{std::make_shared<Services>(house_, acts_for), {}}).first;
  }
  found->second.asked = Clock::now();
  return found->second.services;
}

// Whose consumers have been given up by now.
void ServicesByUser::forget_idle() {
  const auto idle_max = 2 * std::chrono::nanoseconds(house_.options.consumer_idle);
  std::erase_if(kept_, [&](const auto& entry) {
    return entry.second.services.use_count() == 1 && entry.second.asked + idle_max < Clock::now();
  });
}

Task<void> ServicesByUser::measure() {
  using Limit = obs::HttpUsage::Limit;
  obs::HttpUsage& usage = *house_.options.usage;
  while (true) {
    co_await house_.nodes.pause(kSecond);
    forget_idle();
    usage.measure(Limit::users, kept_.size(), kUsersMax);
    usage.measure(Limit::streams, house_.streams, Services::kStreamsMax);
    const Services* largest = nullptr;
    for (const auto& entry : kept_) {
      const Services& each = *entry.second.services;
      if (largest == nullptr || each.consumers.count() > largest->consumers.count()) largest = &each;
    }
    usage.measure(Limit::consumers, largest == nullptr ? 0 : largest->consumers.count(), Consumers::kCountMax,
                  largest == nullptr ? std::string() : largest->subject);
  }
}

}  // namespace esc::http
