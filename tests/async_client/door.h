// A broker as far as logins go, over sockets: it knows the services of nodes, and some users.
#pragma once

#include <openssl/ssl.h>

#include <array>
#include <atomic>
#include <csignal>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "client/messages.h"
#include "client/server.h"
#include "esc/auth/node_access.h"
#include "esc/auth/scram.h"
#include "esc/client/reply.h"
#include "esc/tls/credentials.h"
#include "esc/wire/api/describe_users.h"
#include "esc/wire/api/sasl_authenticate.h"
#include "esc/wire/api/sasl_handshake.h"

namespace esc::async_client::test {

using client::test::answer_to;
using client::test::Bytes;
using wire::ApiKey;
using wire::ErrorCode;

inline constexpr std::string_view kSecret = "the secret of this cluster";

class Acceptor {
 public:
  struct User {
    std::string password{};
    std::string mark{};
    bool locked = false;
  };

  // `handshake`: how a login is answered; nothing: logins are not offered.
  // With `credentials`, the port has TLS.
  explicit Acceptor(std::string_view secret, std::optional<ErrorCode> handshake = ErrorCode::none,
                    const tls::Credentials* credentials = nullptr)
      : node_(auth::node_access(secret)), handshake_(handshake), credentials_(credentials) {
    port_.listen();
    thread_ = std::thread([this] { accept(); });
  }
  ~Acceptor() {
    ::shutdown(port_.fd(), SHUT_RDWR);
    thread_.join();
    for (auto& [fd, thread] : connections_) {
      ::shutdown(fd, SHUT_RDWR);
      thread.join();
      ::close(fd);
    }
  }
  Acceptor(const Acceptor&) = delete;
  Acceptor& operator=(const Acceptor&) = delete;

  void set_user(const std::string& name, User user) {
    const std::scoped_lock lock(mutex_);
    users_[name] = std::move(user);
  }
  [[nodiscard]] const std::string& address() const { return port_.address(); }
  // Counts the authentications of users with this prefix. A node's user begins with auth::kNodeUserPrefix.
  [[nodiscard]] int logins_of(std::string_view prefix) {
    const std::scoped_lock lock(mutex_);
    int count = 0;
    for (const auto& [asker, login_count] : login_counts_)
      count += asker.starts_with(prefix) ? login_count : 0;
    return count;
  }
  [[nodiscard]] int node_logins() { return logins_of(auth::kNodeUserPrefix); }
  // For whom a node has wanted to act last.
  [[nodiscard]] std::string acted_for() {
    const std::scoped_lock lock(mutex_);
    return acted_for_;
  }
  // Whether the last SCRAM client has declared its connection as plaintext.
  [[nodiscard]] bool declared_plaintext() const { return declared_plaintext_; }
  [[nodiscard]] int accepted() const { return accepted_; }

 private:
  struct Conversation {
    auth::ScramServer scram{};
    std::string asker{};
  };

  void accept() {
    for (int fd = 0; (fd = ::accept(port_.fd(), nullptr, nullptr)) >= 0;)
      connections_.emplace_back(fd, std::thread([this, fd] { serve(fd); }));
  }

  void serve(int fd) {
    ++accepted_;
    sigset_t signals;  // OpenSSL writes without MSG_NOSIGNAL
    sigfillset(&signals);
    pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    std::unique_ptr<BIO, decltype(&BIO_free_all)> stream(BIO_new_socket(fd, BIO_NOCLOSE), BIO_free_all);
    if (credentials_ != nullptr)
      stream.reset(BIO_push(BIO_new_ssl(credentials_->context(), 0), stream.release()));
    Conversation conversation;
    Bytes answer;
    do {
      answer = answer_next(stream.get(), conversation);
    } while (!answer.empty() && BIO_write(stream.get(), answer.data(), static_cast<int>(answer.size())) > 0);
    ::shutdown(fd, SHUT_RDWR);
  }

  static bool fill(BIO* stream, ByteSpan rest) {
    for (std::size_t read = 0; !rest.empty(); rest = rest.subspan(read)) {
      if (BIO_read_ex(stream, rest.data(), rest.size(), &read) != 1) return false;
    }
    return true;
  }

  // Empty: the client has gone, or speaks another protocol.
  Bytes answer_next(BIO* stream, Conversation& conversation) {
    std::array<std::byte, 4> prefix{};
    if (!fill(stream, prefix) || load_be<std::uint32_t>(prefix.data()) > kMiB) return {};
    Bytes frame(load_be<std::uint32_t>(prefix.data()));
    if (!fill(stream, frame)) return {};
    const auto request = wire::parse_request(frame);
    if (!request) return {};
    const std::int32_t number = request->correlation_id;
    const std::scoped_lock lock(mutex_);
    if (request->api->key == ApiKey::api_versions) return answer_to(number, versions());
    if (request->api->key == ApiKey::describe_users) {
      const client::Reply<wire::DescribeUsersRequest> asked(request->body, request->version);
      return describe(number, std::string((*asked->users)[0]));
    }
    if (request->api->key == ApiKey::sasl_handshake) {
      wire::SaslHandshakeResponse response;
      response.error_code = handshake_.value_or(ErrorCode::none);
      return answer_to(number, response, request->version);
    }
    const client::Reply<wire::SaslAuthenticateRequest> word(request->body, request->version);
    const Result<std::string> said = reply_to(as_text(word->auth_bytes), conversation);
    wire::SaslAuthenticateResponse response;
    response.error_code = said ? ErrorCode::none : ErrorCode::sasl_authentication_failed;
    if (said) response.auth_bytes = as_bytes(*said);
    return answer_to(number, response, request->version);
  }

  Bytes describe(std::int32_t number, const std::string& name) {
    static constexpr wire::DescribeUsersResponse::Credential kCredential{.mechanism = 1, .iterations = 4096};
    wire::DescribeUsersResponse::User told{.error_code = ErrorCode::resource_not_found, .name = name};
    if (const auto user = users_.find(name); user != users_.end()) {
      told.error_code = ErrorCode::none;
      told.locked = user->second.locked;
      told.credentials = {&kCredential, 1};
      told.mark = as_bytes(user->second.mark);
    }
    wire::DescribeUsersResponse response;
    response.users = {&told, 1};
    return answer_to(number, response);
  }

  Result<std::string> reply_to(std::string_view word, Conversation& conversation) {
    if (word.starts_with("n,")) {
      conversation = {};
      const auto asker = conversation.scram.begin(word);
      if (!asker) return std::unexpected(asker.error());
      conversation.asker = asker->user;
      acted_for_ = asker->acts_for;
      declared_plaintext_ = asker->extensions.plaintext;
      const auto user = users_.find(asker->user);
      const std::string password = asker->user == node_.user ? node_.password
                                   : user != users_.end()    ? user->second.password
                                                             : "nobody's";
      const auto credential = auth::derive(auth::Hash::sha_256, password, "some salt", auth::kIterationsMin);
      return conversation.scram.challenge(credential, "nonce");
    }
    auto last = conversation.scram.finish(word);
    if (last) ++login_counts_[conversation.asker];
    return last;
  }

  wire::ApiVersionsResponse versions() {
    wire::ApiVersionsResponse response;
    if (handshake_) response.api_keys = kOffered;
    return response;
  }

  static constexpr wire::ApiVersionsResponse::ApiVersion kOffered[] = {
      {.api_key = static_cast<std::int16_t>(ApiKey::sasl_handshake), .min_version = 0, .max_version = 1},
      {.api_key = static_cast<std::int16_t>(ApiKey::sasl_authenticate), .min_version = 0, .max_version = 2}};

  const auth::NodeAccess node_;
  const std::optional<ErrorCode> handshake_;
  const tls::Credentials* const credentials_;
  std::atomic<bool> declared_plaintext_ = false;
  std::atomic<int> accepted_ = 0;
  std::mutex mutex_;  // of what follows
  std::map<std::string, User> users_;
  std::map<std::string, int> login_counts_;
  std::string acted_for_;
  client::test::Port port_;
  std::list<std::pair<int, std::thread>> connections_;  // of the thread that accepts
  std::thread thread_;
};

}  // namespace esc::async_client::test
