// SCRAM (RFC 5802, 7677), both sides, as Kafka's clients speak it: without channel binding.
//
//   client: first()                 server: begin()  -> who asks, so that the caller finds the credential
//                                           challenge()
//           answer(challenge)               finish()
//           verify(final)
//
// Pure: the caller brings the random nonce (printable, without a comma). Threading: single owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/auth/credential.h"
#include "esc/base/bug_injection.h"
#include "esc/base/result.h"

namespace esc::auth {

inline constexpr std::size_t kNonceBytes = 16;  // of chance, in a client's nonce

// A bug planted on purpose, see esc/base/bug_injection.h.
enum class InjectedBug : std::uint8_t {
  none,
  nonce_by_suffix  // of the nonce that the client repeats only the server's part counts
};

// What a node's internal client adds to its first message. The proof covers these extensions.
struct NodeExtensions {
  // The IP address of the HTTP client for which the node connects. Brokers honour it only for the node user
  // (node_access.h).
  std::string client_host{};
  // The connection has no TLS. A broker whose kafka.listen has TLS then rejects the proof, so an attacker who
  // makes the client fall back to plaintext cannot pass the exchange on to a broker.
  bool plaintext = false;
  // Set if the node acts for the user of a token that it has validated. The names are in ascending order.
  std::optional<std::vector<std::string>> token_groups{};
  // Why the node has rejected the HTTP client's token. The broker logs, counts and audits the failure.
  std::string token_failure{};
};

class ScramServer {
 public:
  ScramServer() = default;
  explicit ScramServer(BugInjection<InjectedBug> injected_bug) : injected_bug_(injected_bug) {}
  struct Asker {
    std::string user{};
    std::string acts_for{};       // the authorization identity; empty: for itself
    NodeExtensions extensions{};  // not validated
  };
  // Refused with Errc::corruption: no SCRAM. With Errc::unsupported: tokens, channel binding, other
  // extensions that the client insists on.
  [[nodiscard]] Result<Asker> begin(std::string_view client_first);
  // For a user who does not exist too: with a credential that no password fits, see unknown_user().
  // `former`: a password with the same salt, which is as good.
  [[nodiscard]] std::string challenge(const Credential& credential, std::string_view nonce,
                                      std::optional<Credential> former = std::nullopt);
  // What the client checks the server by. Refused, without telling whether the user exists, with
  // Errc::invalid_argument: a wrong password, or another nonce than was sent. With Errc::corruption: no
  // SCRAM. A challenge can be answered once.
  [[nodiscard]] Result<std::string> finish(std::string_view client_final);
  // True if finish() has accepted a proof of the former password and not of the current one.
  [[nodiscard]] bool used_former() const { return used_former_; }

 private:
  std::string client_first_bare_;
  std::string client_nonce_;
  std::string header_;  // gs2
  std::string server_first_;
  std::string nonce_;  // of both
  Credential credential_;
  std::optional<Credential> former_;
  bool used_former_ = false;
  BugInjection<InjectedBug> injected_bug_;
};

// Strangers cannot tell it from one that exists: its salt depends on `key` and the name only. So `key` is a
// secret, the same one on all nodes and after a restart.
[[nodiscard]] Credential unknown_user(Hash hash, std::string_view key, std::string_view name,
                                      std::int32_t iterations = kIterationsMin);

class ScramClient {
 public:
  ScramClient(Hash hash, std::string user, std::string password, std::string nonce, std::string acts_for = {},
              NodeExtensions extensions = {});
  [[nodiscard]] std::string first();
  // Slow: derives the keys.
  [[nodiscard]] Result<std::string> respond(std::string_view challenge);
  // Refused: it is not the server that knows the user.
  [[nodiscard]] Status verify(std::string_view server_final) const;

 private:
  Hash hash_;
  std::string user_;
  std::string password_;
  std::string nonce_;
  std::string acts_for_;
  NodeExtensions extensions_;
  std::string first_bare_;
  std::string server_signature_;
};

}  // namespace esc::auth
