#include "esc/async_client/token_fetcher.h"

#include <system_error>
#include <utility>

namespace esc::async_client {

Task<Result<client::SaslClient>> TokenFetcher::start_sasl(const client::SaslCredentials& login,
                                                          Nanos time_limit) {
  if (login.tokens == nullptr) co_return client::SaslClient(login);
  if (!requests_.contains(login.tokens)) {
    const Status started = start_worker(login, time_limit);
    if (!started) co_return std::unexpected(started.error());
  }
  auto result = co_await async::ended<Result<client::SaslClient>>(
      [&](auto done) { requests_.at(login.tokens).waiters.emplace_back(std::move(done)); });
  co_return std::move(result);
}

// The worker inherits the name, the CPU affinity and the signal mask of the event thread.
Status TokenFetcher::start_worker(const client::SaslCredentials& login, Nanos time_limit) {
  const client::Deadline deadline = client::Deadline::clock::now() + std::chrono::nanoseconds(time_limit);
  try {
    std::jthread worker([this, login, deadline, stop = stop_.get_token()] {
      auto sasl = client::start_sasl(login, deadline, stop);
      thread_.post([this, source = login.tokens, result = std::move(sasl)] { finish(source, result); });
    });
    requests_[login.tokens].worker = std::move(worker);
  } catch (const std::system_error& error) {
    return fail(Errc::busy, "the issuer: cannot start a thread: " + error.code().message());
  }
  return {};
}

void TokenFetcher::finish(const std::shared_ptr<client::TokenSource>& source,
                          const Result<client::SaslClient>& result) {
  // The request is removed first, because a resumed coroutine may start the next one.
  const auto waiters = std::move(requests_.at(source).waiters);
  requests_.erase(source);
  for (const auto& resume : waiters) resume(result);
}

}  // namespace esc::async_client
