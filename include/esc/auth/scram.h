// The client and server sides of SCRAM (RFC 5802, 7677). As in Kafka, there is no channel binding.
//
//   ScramClient          ScramServer
//   first()      ---->   begin()       returns the user, whose credential the caller looks up
//   respond()    <----   challenge()
//                ---->   finish()
//   verify()     <----
//
// The caller supplies the random nonce, which must be printable and contain no comma. Threading: single
// owner.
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

inline constexpr std::size_t kNonceBytes = 16;  // random bytes in a client's nonce

// A bug that tests can inject; see esc/base/bug_injection.h.
enum class InjectedBug : std::uint8_t {
  none,
  // When the client sends the combined nonce back, the server checks only the part that it generated itself.
  nonce_by_suffix
};

// The SCRAM extensions that a node's internal client adds to its first message. The client proof is computed
// over that message, so the server detects any tampering with them.
struct NodeExtensions {
  // The IP address of the HTTP client for which the node connects. Brokers honor it only for the node user
  // (node_access.h).
  std::string client_host{};
  // True if the client's connection has no TLS. A broker whose kafka.listen has TLS rejects a proof with this
  // flag. Otherwise an attacker could force the client to use plaintext, and relay the exchange to the broker
  // over TLS.
  bool plaintext = false;
  // The user groups, sorted. Set only if the node acts for the user of an OAuth token that it has validated.
  std::optional<std::vector<std::string>> token_groups{};
  // Why the node has rejected the HTTP client's token. The broker logs, counts and audits the failure.
  std::string token_failure{};
};

class ScramServer {
 public:
  ScramServer() = default;
  explicit ScramServer(BugInjection<InjectedBug> injected_bug) : injected_bug_(injected_bug) {}
  struct ClaimedIdentity {
    std::string user{};
    std::string acts_for{};       // the authorization identity; empty if the user acts as itself
    NodeExtensions extensions{};  // not validated
  };
  // Parses the client-first message. Fails with Errc::corruption if it is malformed, and with
  // Errc::unsupported if it requires delegation tokens, channel binding or another mandatory extension.
  [[nodiscard]] Result<ClaimedIdentity> begin(std::string_view client_first);
  // Returns the server-first message. If the user does not exist, pass the result of unknown_user(). `former`
  // is the credential of a replaced password that has the same salt and is still accepted.
  [[nodiscard]] std::string challenge(const Credential& credential, std::string_view nonce,
                                      std::optional<Credential> former = std::nullopt);
  // Verifies the client proof and returns the server-final message. Fails with Errc::invalid_argument for a
  // wrong password or nonce, without revealing whether the user exists, and with Errc::corruption for a
  // malformed message. Each challenge allows one attempt.
  [[nodiscard]] Result<std::string> finish(std::string_view client_final);
  // True if finish() has accepted a proof of the former password and not of the current one.
  [[nodiscard]] bool used_former() const { return used_former_; }

 private:
  std::string client_first_bare_;
  std::string client_nonce_;
  std::string header_;  // the GS2 header
  std::string server_first_;
  std::string nonce_;  // the client nonce followed by the server nonce
  Credential credential_;
  std::optional<Credential> former_;
  bool used_former_ = false;
  BugInjection<InjectedBug> injected_bug_;
};

// Returns a fake credential that no password matches, so that clients cannot find out whether a user exists.
// The fake salt depends only on `key` and `name`. A salt that varied or was predictable would reveal the
// fake. `key` must therefore be secret, equal on all nodes and stable across restarts.
[[nodiscard]] Credential unknown_user(Hash hash, std::string_view key, std::string_view name,
                                      std::int32_t iterations = kIterationsMin);

class ScramClient {
 public:
  ScramClient(Hash hash, std::string user, std::string password, std::string nonce, std::string acts_for = {},
              NodeExtensions extensions = {});
  [[nodiscard]] std::string first();
  // Returns the client-final message. It is slow because it derives the keys.
  [[nodiscard]] Result<std::string> respond(std::string_view challenge);
  // Verifies the server signature. A failure means that the server has not proved that it holds the user's
  // credential.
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
