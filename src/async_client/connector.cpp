#include "esc/async_client/connector.h"

#include <utility>

namespace esc::async_client {

Connector::Connector(boost::asio::io_context& context, ConnectorOptions options)
    : context_(context), options_(std::move(options)) {
  if (options_.secret.empty()) return;
  keys_.emplace(options_.secret, options_.previous_secret, tls::KeyUse::internal_clients);
  users_.push_back(auth::node_access(options_.secret));
  if (keys_->has_previous()) users_.push_back(auth::node_access(options_.previous_secret));
}

Task<Result<std::unique_ptr<KafkaLink>>> Connector::open(std::string address, Caller caller, Nanos timeout,
                                                         std::string_view token_failure) {
  const bool tls = options_.tls != differing_.contains(address);
  auto first = co_await open_by(tls, address, caller, timeout, token_failure);
  if (first || first.error().code != KafkaLink::kOtherProtocol || !keys_) co_return std::move(first);
  auto second = co_await open_by(!tls, address, caller, timeout, token_failure);
  if (!second && second.error().code == KafkaLink::kOtherProtocol) co_return std::move(first);
  if (second && tls == options_.tls) differing_.insert(address);
  if (second && tls != options_.tls) differing_.erase(address);
  co_return std::move(second);
}

Task<Result<std::unique_ptr<KafkaLink>>> Connector::open_by(bool tls, const std::string& address,
                                                            const Caller& caller, Nanos timeout,
                                                            std::string_view token_failure) {
  const std::string route = !address.empty() && address == options_.advertised_address ? own_address() : "";
  for (std::size_t secret = 0;; ++secret) {
    auto link = std::make_unique<KafkaLink>(context_, address, route);
    std::optional<ops::NodeKey> key;
    if (tls) key = {.keys = &*keys_, .previous = secret > 0};
    Status status = co_await link->open(timeout, key);
    if (status && !users_.empty()) {
      const KafkaCredentials login{.user = users_[secret].user,
                                   .password = users_[secret].password,
                                   .acts_for = caller.user,
                                   .extensions = {.client_host = caller.host,
                                                  .plaintext = !tls,
                                                  .token_groups = caller.token_groups,
                                                  .token_failure = std::string(token_failure)}};
      status = co_await link->authenticate_sasl(timeout, login);
    }
    // Releases without SASL skip SCRAM. A node with kafka.tls cannot distinguish them from an impostor.
    if (status && options_.tls && !link->is_authenticated())
      status = fail(KafkaLink::kLoginRejected, "it does not offer SCRAM");
    if (status) co_return std::move(link);
    if (status.error().code != KafkaLink::kLoginRejected || secret + 1 >= users_.size())
      co_return std::unexpected(std::move(status.error()));
  }
}

}  // namespace esc::async_client
