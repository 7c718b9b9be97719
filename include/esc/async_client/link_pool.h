// A pool of idle broker connections. It also limits how many connections each user can borrow at a time. A
// node has a single pool for all HTTP clients, so the limit on idle connections holds however many users and
// client IP addresses there are.
//
// Threading: the HTTP server's thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "esc/async_client/kafka_link.h"

namespace esc::async_client {

// The identity under which brokers authorize and audit the requests of a connection.
struct Caller {
  std::string user{};  // empty for the node itself
  std::string host{};  // the HTTP client's IP address; empty for the node
  // The user groups in the caller's OAuth token, or nullopt if the caller did not authenticate with a token.
  std::optional<std::vector<std::string>> token_groups{};
  auto operator<=>(const Caller&) const = default;
};

class LinkPool {
 public:
  static constexpr std::size_t kLentMax = 512;  // connections in use by one user
  // The limit for idle connections. Above it, the pool closes the least recently used connection.
  static constexpr std::size_t kIdleMax = 512;
  // The limit for one caller's idle connections to one broker.
  static constexpr std::size_t kIdlePerCallerMax = 16;

  // Removes and returns an idle connection that was opened for this caller, or null.
  [[nodiscard]] std::unique_ptr<KafkaLink> take(const Caller& caller, const std::string& broker);
  // Returns true if the caller's user already has kLentMax connections in use.
  [[nodiscard]] bool is_exhausted(const Caller& caller) const;
  // Counts one more connection as in use by the caller's user. Call give_back() exactly once afterward.
  void lend(const Caller& caller) { ++lent_[caller.user]; }
  // Decrements the count that lend() has incremented, and offers `link` for reuse. Pass null if no connection
  // was opened.
  void give_back(const Caller& caller, std::unique_ptr<KafkaLink> link);
  void close_idle_since(std::chrono::steady_clock::time_point time);

 private:
  struct Idle {
    Caller caller;
    std::unique_ptr<KafkaLink> link;
    std::chrono::steady_clock::time_point since;
  };
  std::list<Idle> idle_;  // the most recently used first
  std::map<std::string, std::size_t> lent_;
};

}  // namespace esc::async_client
