// The client side of one SASL authentication with PLAIN, SCRAM or OAUTHBEARER. SaslClient does no I/O, so
// the caller sends the requests:
//
//   1. Send SaslHandshake with mechanism(), and pass the response to check_offer().
//   2. Until is_complete(), send SaslAuthenticate with message(), and pass the response to take().
//
// An error ends the authentication. Its message may contain unescaped text from the server.
//
// Threading: single owner.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>

#include "esc/auth/scram.h"
#include "esc/base/result.h"
#include "esc/client/access.h"
#include "esc/client/socket.h"
#include "esc/wire/api/sasl_authenticate.h"
#include "esc/wire/api/sasl_handshake.h"

namespace esc::client {

class SaslClient {
 public:
  // `bearer` is the first OAUTHBEARER message. The other mechanisms ignore it.
  explicit SaslClient(const SaslCredentials& login, std::string bearer = {});
  // Authenticates by SCRAM, with an authorization id and a node's extensions (see auth::ScramClient).
  SaslClient(auth::Hash hash, std::string user, std::string password, std::string acts_for,
             auth::NodeExtensions extensions);

  [[nodiscard]] std::string_view mechanism() const { return mechanism_; }
  // Fails if the server has not enabled the mechanism.
  [[nodiscard]] Status check_offer(const wire::SaslHandshakeResponse& response) const;

  // Returns the next message to send. It is valid until take().
  [[nodiscard]] ByteView message() const { return as_bytes(message_); }
  // Fails if the server rejects the credentials, or if the client rejects the server's SCRAM message.
  [[nodiscard]] Status take(const wire::SaslAuthenticateResponse& response);
  [[nodiscard]] bool is_complete() const { return step_ == Step::complete; }
  // Returns the server's reason for rejecting the OAuth token, or an empty string. If the connection fails
  // after a rejection, the caller reports this reason instead.
  [[nodiscard]] const std::string& token_rejection() const { return token_rejection_; }

  // Returns the lifetime of the SASL session (KIP-368), or zero if the session does not expire.
  [[nodiscard]] std::chrono::milliseconds session_lifetime() const { return session_lifetime_; }
  // Returns the time at which two thirds of the lifetime have passed, or Deadline::max().
  [[nodiscard]] Deadline renew_at() const { return renew_at_; }

 private:
  // Names the message that message() returns.
  enum class Step : std::uint8_t { password, scram_first, scram_final, token, error_confirmation, complete };

  void start_scram(auth::Hash hash, std::string user, std::string password, std::string acts_for,
                   auth::NodeExtensions extensions);
  void complete(std::int64_t lifetime_ms);

  Step step_ = Step::password;
  std::string_view mechanism_ = "PLAIN";
  std::string message_;
  std::optional<auth::ScramClient> scram_;
  std::shared_ptr<TokenSource> tokens_;
  std::string token_rejection_;
  std::chrono::milliseconds session_lifetime_{};
  Deadline renew_at_ = Deadline::max();
};

// Creates a SaslClient. For OAUTHBEARER, this function first gets a token, which may block until `deadline`.
// A stop request ends the wait within a second. An error message begins with the URL of the token source.
[[nodiscard]] Result<SaslClient> start_sasl(const SaslCredentials& login, Deadline deadline,
                                            const std::stop_token& stop = {});

}  // namespace esc::client
