// Gets OAuth tokens on worker threads, because client::start_sasl() blocks while the issuer responds.
//
// Each token source has at most one worker at a time, and all connections that wait for the source share its
// result. A slow issuer therefore delays only the connections that need its token.
//
// Threading: the event thread. Stop that thread before destroying the fetcher.
#pragma once

#include <functional>
#include <map>
#include <stop_token>
#include <thread>
#include <vector>

#include "esc/async_client/names.h"
#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/client/sasl_client.h"
#include "esc/ops/event_thread.h"

namespace esc::async_client {

class TokenFetcher {
 public:
  explicit TokenFetcher(ops::EventThread& thread) : thread_(thread) {}
  // Cancels the requests and joins the workers, which takes up to a second if an issuer does not respond.
  ~TokenFetcher() { stop_.request_stop(); }
  TokenFetcher(const TokenFetcher&) = delete;
  TokenFetcher& operator=(const TokenFetcher&) = delete;

  // Like client::start_sasl(), but suspends the caller instead of blocking the thread. If the task is
  // destroyed, the request continues and its token is cached.
  [[nodiscard]] Task<Result<client::SaslClient>> start_sasl(const client::SaslCredentials& login,
                                                            Nanos time_limit);

 private:
  struct Request {
    std::vector<std::function<void(Result<client::SaslClient>)>> waiters;
    std::jthread worker;
  };

  [[nodiscard]] Status start_worker(const client::SaslCredentials& login, Nanos time_limit);
  void finish(const std::shared_ptr<client::TokenSource>& source, const Result<client::SaslClient>& result);

  ops::EventThread& thread_;
  std::stop_source stop_;
  std::map<std::shared_ptr<client::TokenSource>, Request> requests_;
};

}  // namespace esc::async_client
