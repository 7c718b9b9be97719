// How clients get into servers that want TLS or a login.
#include <gtest/gtest.h>
#include <netinet/tcp.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <sys/un.h>

#include <array>
#include <csignal>
#include <filesystem>
#include <optional>
#include <string>
#include <thread>

#include "esc/auth/scram.h"
#include "esc/client/blocking_client.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/api/sasl_authenticate.h"
#include "esc/wire/api/sasl_handshake.h"
#include "messages.h"
#include "server.h"

namespace esc::client {
namespace {

using namespace std::chrono_literals;
using test::Bytes;
using test::Port;
using test::Server;

std::string explain(const ClientError& failure) {
  return std::to_string(static_cast<int>(failure.kind)) + " " + failure.cause;
}
std::string kind_prefix(ClientError::Kind kind) {
  return std::to_string(static_cast<int>(kind)) + " ";
}

Result<BlockingClient> enter(const std::string& address, const Access& access) {
  const auto deadline = std::chrono::steady_clock::now() + 10s;
  return BlockingClient::connect(address, {.client_id = "tester", .explain = explain, .access = &access},
                                 deadline, deadline);
}

// What went wrong, or "in".
std::string outcome(const std::string& address, const Access& access) {
  const auto client = enter(address, access);
  return client ? "in" : client.error().message;
}

// --- TLS --------------------------------------------------------------------------------------------------

// A certificate for these names, signed by its own key.
struct Identity {
  explicit Identity(const std::string& names) : key(EVP_EC_gen("P-256")), certificate(X509_new()) {
    X509_set_version(certificate, X509_VERSION_3);
    ASN1_INTEGER_set(X509_get_serialNumber(certificate), 1);
    X509_gmtime_adj(X509_getm_notBefore(certificate), -3600);
    X509_gmtime_adj(X509_getm_notAfter(certificate), 3600);
    X509_NAME* const subject = X509_get_subject_name(certificate);
    X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_ASC,
                               reinterpret_cast<const unsigned char*>(names.c_str()), -1, -1, 0);
    X509_set_issuer_name(certificate, subject);
    X509_set_pubkey(certificate, key);
    X509_EXTENSION* const extension =
        X509V3_EXT_conf_nid(nullptr, nullptr, NID_subject_alt_name, names.c_str());
    X509_add_ext(certificate, extension, -1);
    X509_EXTENSION_free(extension);
    EXPECT_GT(X509_sign(certificate, key, EVP_sha256()), 0);
  }
  ~Identity() {
    X509_free(certificate);
    EVP_PKEY_free(key);
  }
  Identity(const Identity&) = delete;
  Identity& operator=(const Identity&) = delete;
  [[nodiscard]] std::string pem() const {
    BIO* const text = BIO_new(BIO_s_mem());
    PEM_write_bio_X509(text, certificate);
    char* data = nullptr;
    const long bytes = BIO_get_mem_data(text, &data);
    std::string pem(data, static_cast<std::size_t>(bytes));
    BIO_free(text);
    return pem;
  }

  EVP_PKEY* key;
  X509* certificate;
};

// Speaks TLS with one client, and gives these answers.
class TlsServer {
 public:
  TlsServer(const Identity& identity, int version, std::vector<Bytes> answers)
      : context_(SSL_CTX_new(TLS_server_method())), responses_(std::move(answers)) {
    SSL_CTX_set_min_proto_version(context_, version);
    SSL_CTX_set_max_proto_version(context_, version);
    SSL_CTX_use_certificate(context_, identity.certificate);
    SSL_CTX_use_PrivateKey(context_, identity.key);
    ::signal(SIGPIPE, SIG_IGN);  // OpenSSL writes to clients who have left
    port_.listen();
    thread_ = std::thread([this] { serve(); });
  }
  ~TlsServer() {
    ::shutdown(port_.fd(), SHUT_RDWR);
    thread_.join();
    SSL_CTX_free(context_);
  }
  TlsServer(const TlsServer&) = delete;
  TlsServer& operator=(const TlsServer&) = delete;
  [[nodiscard]] const std::string& address() const { return port_.address(); }

 private:
  static bool read_all(SSL* ssl, ByteSpan to) {
    while (!to.empty()) {
      const int got = SSL_read(ssl, to.data(), static_cast<int>(to.size()));
      if (got <= 0) return false;
      to = to.subspan(static_cast<std::size_t>(got));
    }
    return true;
  }
  void serve() const {
    const int fd = ::accept(port_.fd(), nullptr, nullptr);
    if (fd < 0) return;
    SSL* const ssl = SSL_new(context_);
    SSL_set_fd(ssl, fd);
    bool open = SSL_accept(ssl) == 1;
    for (const Bytes& answer : responses_) {
      std::array<std::byte, 4> prefix{};
      if (!open || !read_all(ssl, prefix)) break;
      Bytes request(load_be<std::uint32_t>(prefix.data()));
      // The last response and close_notify arrive together.
      const int cork = &answer == &responses_.back() ? 1 : 0;
      ::setsockopt(fd, IPPROTO_TCP, TCP_CORK, &cork, sizeof cork);
      open = read_all(ssl, request) && SSL_write(ssl, answer.data(), static_cast<int>(answer.size())) ==
                                           static_cast<int>(answer.size());
    }
    if (open) SSL_shutdown(ssl);
    SSL_free(ssl);
    ::close(fd);
  }

  SSL_CTX* context_;
  std::vector<Bytes> responses_;
  Port port_;
  std::thread thread_;
};

Access trusting(const Identity& identity) {
  return {.tls = true, .certificates = identity.pem()};
}

TEST(Entrance, asks_through_tls) {
  // Longer than a record of TLS, and than what is sent or received at once.
  const std::string name(30'000, 'n');
  const std::vector<wire::MetadataRequest::Topic> asked(20, {.topic_id = {}, .name = name});
  wire::MetadataRequest request;
  request.topics = wire::Array<wire::MetadataRequest::Topic>(asked);
  const wire::MetadataResponse::Broker brokers[] = {{.node_id = 1, .host = name, .port = 2}};
  wire::MetadataResponse response;
  response.brokers = brokers;
  const Identity identity("IP:127.0.0.1");
  const Access access = trusting(identity);
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    const TlsServer server(identity, version, {test::versions_answer(1), test::answer_to(2, response, 5)});
    auto client = enter(server.address(), access);
    ASSERT_TRUE(client.has_value()) << client.error().message;
    const auto reply = client->call<wire::MetadataResponse>(request);
    ASSERT_TRUE(reply.has_value()) << reply.error().message;
    EXPECT_EQ(reply->message.brokers[0].host, name);
  }
}

TEST(Entrance, believes_only_a_certificate_that_is_trusted_and_names_the_host) {
  const Identity own("IP:127.0.0.1");
  const Identity elsewhere("IP:127.0.0.9,DNS:127.1");
  const auto meets = [](const Identity& identity, const Access& access) {
    const TlsServer server(identity, TLS1_3_VERSION, {test::versions_answer(1)});
    return outcome(server.address(), access);
  };
  EXPECT_EQ(meets(own, trusting(own)), "in");
  EXPECT_TRUE(meets(own, trusting(elsewhere)).starts_with(kind_prefix(ClientError::Kind::not_trusted)));
  EXPECT_TRUE(meets(own, {.tls = true}).starts_with(kind_prefix(ClientError::Kind::not_trusted)));
  EXPECT_EQ(meets(elsewhere, trusting(elsewhere)), kind_prefix(ClientError::Kind::other_host));
  Access careless = trusting(elsewhere);
  careless.checks_host = false;
  EXPECT_EQ(meets(elsewhere, careless), "in");
  // 127.1 is 127.0.0.1 to the system, and a name to TLS.
  const TlsServer named(elsewhere, TLS1_3_VERSION, {test::versions_answer(1)});
  const std::string port = named.address().substr(named.address().find(':'));
  EXPECT_EQ(outcome("127.1" + port, trusting(elsewhere)), "in");
}

TEST(Entrance, tells_who_speaks_tls_and_who_does_not) {
  const Identity identity("IP:127.0.0.1");
  const TlsServer secured(identity, TLS1_3_VERSION, {});
  EXPECT_TRUE(outcome(secured.address(), {}).starts_with(kind_prefix(ClientError::Kind::wants_tls)));
  const Server silent({});
  EXPECT_TRUE(outcome(silent.address(), {}).starts_with(kind_prefix(ClientError::Kind::wants_tls)));
  const Server plain({});
  EXPECT_EQ(outcome(plain.address(), {.tls = true}), kind_prefix(ClientError::Kind::no_tls));
}

TEST(Entrance, needs_certificates_that_can_be_read) {
  const Port port;
  port.listen();
  const std::string bad = kind_prefix(ClientError::Kind::bad_certificates);
  EXPECT_TRUE(outcome(port.address(), {.tls = true, .certificates = "none"}).starts_with(bad));
  EXPECT_TRUE(outcome(port.address(), {.tls = true, .ca_file = "no-such-file.pem"}).starts_with(bad));
}

TEST(Entrance, reads_the_key_store_only_if_the_server_requests_a_certificate) {
  const Identity identity("IP:127.0.0.1");
  const TlsServer server(identity, TLS1_3_VERSION, {test::versions_answer(1)});
  Access access = trusting(identity);
  access.client_certificate = ClientCertificate{.chain = {.path = "no-such-file.jks"}};
  EXPECT_EQ(outcome(server.address(), access), "in");
}

TEST(Entrance, needs_neither_tls_nor_a_login_at_a_path) {
  const std::string path =
      std::filesystem::temp_directory_path() / ("entrance-" + std::to_string(::getpid()) + ".sock");
  const Access access{.tls = true, .login = SaslCredentials{.hash = {}, .user = "a", .password = "b"}};
  EXPECT_TRUE(outcome(path, access).starts_with(kind_prefix(ClientError::Kind::not_connected)));
  const int listener = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  ASSERT_EQ(::bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  ASSERT_EQ(::listen(listener, 1), 0);
  std::thread server([&] {
    const int fd = ::accept(listener, nullptr, nullptr);
    std::array<std::byte, 256> request{};
    const Bytes answer = test::versions_answer(1);
    EXPECT_GT(::recv(fd, request.data(), request.size(), 0), 0);
    EXPECT_EQ(::send(fd, answer.data(), answer.size(), MSG_NOSIGNAL), static_cast<ssize_t>(answer.size()));
    ::close(fd);
  });
  EXPECT_EQ(outcome(path, access), "in");
  server.join();
  ::close(listener);
  std::filesystem::remove(path);
}

// --- logins -----------------------------------------------------------------------------------------------

constexpr std::int16_t kAuthenticateVersion = 2;

// Tells its versions, and lets one client log in who knows the password.
class Guarded {
 public:
  Guarded(std::string mechanism, std::string password)
      : mechanism_(std::move(mechanism)), password_(std::move(password)) {
    port_.listen();
    thread_ = std::thread([this] { serve(); });
  }
  ~Guarded() {
    ::shutdown(port_.fd(), SHUT_RDWR);
    thread_.join();
  }
  Guarded(const Guarded&) = delete;
  Guarded& operator=(const Guarded&) = delete;
  [[nodiscard]] const std::string& address() const { return port_.address(); }

 private:
  static Bytes versions() {
    const wire::ApiVersionsResponse::ApiVersion known[] = {
        {.api_key = static_cast<std::int16_t>(wire::ApiKey::sasl_handshake),
         .min_version = 0,
         .max_version = 1},
        {.api_key = static_cast<std::int16_t>(wire::ApiKey::sasl_authenticate),
         .min_version = 0,
         .max_version = kAuthenticateVersion}};
    wire::ApiVersionsResponse response;
    response.api_keys = known;
    return test::answer_to(1, response);
  }
  [[nodiscard]] Bytes handshake() const {
    const wire::String known = mechanism_;
    wire::SaslHandshakeResponse response;
    response.mechanisms = {&known, 1};
    return test::answer_to(2, response, 1);
  }
  // Nothing: refused.
  std::optional<std::string> evaluate(std::string_view token) {
    if (mechanism_ == "PLAIN") {
      if (token == std::string("\0alice\0", 7) + password_) return "";
      return std::nullopt;
    }
    if (!scram_) {
      scram_.emplace();
      const auto asker = scram_->begin(token);
      EXPECT_TRUE(asker.has_value());
      EXPECT_EQ(asker->user, "alice");
      const auto hash = mechanism_.ends_with("256") ? auth::Hash::sha_256 : auth::Hash::sha_512;
      return scram_->challenge(auth::derive(hash, password_, "salt", auth::kIterationsMin), "nonce");
    }
    auto last = scram_->finish(token);
    if (!last) return std::nullopt;
    return *last;
  }
  Bytes authenticate(const Bytes& request, std::int32_t number) {
    // The token is what the body ends with, before its tags: a compact length, the bytes, one zero.
    constexpr std::size_t kHeaderBytes = 2 + 2 + 4 + 2 + 6 + 1;  // of the client "tester"
    const std::string_view body = as_text(ByteView(request)).substr(kHeaderBytes);
    const std::size_t length_bytes = (body[0] & 0x80) != 0 ? 2 : 1;
    const auto answer = evaluate(body.substr(length_bytes, body.size() - length_bytes - 1));
    wire::SaslAuthenticateResponse response;
    if (!answer) {
      response.error_code = wire::ErrorCode::sasl_authentication_failed;
      response.error_message = "Authentication failed (number 7)";
    } else {
      response.auth_bytes = as_bytes(*answer);
    }
    return test::answer_to(number, response, kAuthenticateVersion);
  }
  void serve() {
    const int fd = ::accept(port_.fd(), nullptr, nullptr);
    for (std::int32_t number = 1;; ++number) {
      std::array<std::byte, 4> prefix{};
      if (fd < 0 || ::recv(fd, prefix.data(), prefix.size(), MSG_WAITALL) != 4) break;
      Bytes request(load_be<std::uint32_t>(prefix.data()));
      (void)::recv(fd, request.data(), request.size(), MSG_WAITALL);
      const Bytes answer = number == 1   ? versions()
                           : number == 2 ? handshake()
                                         : authenticate(request, number);
      (void)::send(fd, answer.data(), answer.size(), MSG_NOSIGNAL);
    }
    if (fd >= 0) ::close(fd);
  }

  std::string mechanism_;
  std::string password_;
  std::optional<auth::ScramServer> scram_;
  Port port_;
  std::thread thread_;
};

std::string log_in(const std::string& mechanism, std::optional<auth::Hash> hash,
                   const std::string& password) {
  const Guarded server(mechanism, "open sesame");
  return outcome(server.address(),
                 {.login = SaslCredentials{.hash = hash, .user = "alice", .password = password}});
}

TEST(Entrance, is_open_to_who_knows_the_password) {
  EXPECT_EQ(log_in("PLAIN", std::nullopt, "open sesame"), "in");
  EXPECT_EQ(log_in("SCRAM-SHA-256", auth::Hash::sha_256, "open sesame"), "in");
  EXPECT_EQ(log_in("SCRAM-SHA-512", auth::Hash::sha_512, "open sesame"), "in");
}

TEST(Entrance, is_refused_in_the_servers_words) {
  const std::string rejected =
      kind_prefix(ClientError::Kind::authentication_failed) + "Authentication failed (number 7)";
  EXPECT_EQ(log_in("PLAIN", std::nullopt, "open"), rejected);
  EXPECT_EQ(log_in("SCRAM-SHA-512", auth::Hash::sha_512, "open"), rejected);
}

}  // namespace
}  // namespace esc::client
