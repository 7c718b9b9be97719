#include "session.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>

#include <algorithm>
#include <ctime>

#include "esc/base/assert.h"

namespace esc::tls {
namespace {

// ERR_clear_error() visits every slot of the thread's error queue, even if the queue is empty.
void clear_any_errors() {
  if (ERR_peek_error() != 0) ERR_clear_error();
}

// With SSL_MODE_RELEASE_BUFFERS, OpenSSL allocates and frees 17 KiB for each TLS record. This function
// suspends that mode while more records follow.
void keep_record_buffer(SSL* ssl, bool keep) {
  if (keep) {
    SSL_clear_mode(ssl, SSL_MODE_RELEASE_BUFFERS);
  } else {
    SSL_set_mode(ssl, SSL_CTX_get_mode(SSL_get_SSL_CTX(ssl)));
  }
}

}  // namespace

// An OpenSSL BIO that reads from Session::input_ and appends to Session::output_.
struct Wire {
  static Session& session_of(BIO* bio) { return *static_cast<Session*>(BIO_get_data(bio)); }

  static int read(BIO* bio, char* to, int bytes) {
    BIO_clear_retry_flags(bio);
    ByteView& input = session_of(bio).input_;
    const std::size_t step = std::min(input.size(), static_cast<std::size_t>(bytes));
    if (step == 0) {
      BIO_set_retry_read(bio);
      return -1;
    }
    std::copy_n(input.data(), step, reinterpret_cast<std::byte*>(to));
    input = input.subspan(step);
    return static_cast<int>(step);
  }

  static int write(BIO* bio, const char* from, int bytes) {
    BIO_clear_retry_flags(bio);
    const auto* const begin = reinterpret_cast<const std::byte*>(from);
    std::vector<std::byte>& output = session_of(bio).output_;
    output.insert(output.end(), begin, begin + bytes);
    return bytes;
  }

  // A flush always succeeds because the BIO does not buffer. No other command is needed.
  static long control(BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1 : 0; }

  static BIO* open(Session& session) {
    static BIO_METHOD* const method = [] {
      BIO_METHOD* const made = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "escd connection");
      ESC_ASSERT(made != nullptr);
      BIO_meth_set_read(made, read);
      BIO_meth_set_write(made, write);
      BIO_meth_set_ctrl(made, control);
      return made;
    }();
    BIO* const bio = BIO_new(method);
    ESC_ASSERT(bio != nullptr);
    BIO_set_data(bio, &session);
    BIO_set_init(bio, 1);
    return bio;
  }
};

WallMs end_of(const x509_st* certificate) {
  std::tm end{};
  if (ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) != 1) return 0;
  return static_cast<WallMs>(::timegm(&end)) * 1000;
}

void Session::Free::operator()(ssl_st* ssl) const {
  SSL_free(ssl);
}

Session::Session(ssl_ctx_st* context, Role role, std::uint64_t sends_per_key)
    : ssl_(SSL_new(context)), sends_per_key_(sends_per_key) {
  ESC_ASSERT(ssl_ != nullptr);
  BIO* const wire = Wire::open(*this);
  SSL_set_bio(ssl_.get(), wire, wire);
  if (role == Role::server) {
    SSL_set_accept_state(ssl_.get());
  } else {
    SSL_set_connect_state(ssl_.get());
    // If the server presents a certificate, the context must trust it.
    SSL_set_verify(ssl_.get(), SSL_VERIFY_PEER, nullptr);
  }
}

void Session::ask_for_certificate(CertificatePolicy policy, WallMs now) {
  if (policy == CertificatePolicy::off) return;
  const bool required = policy == CertificatePolicy::require;
  SSL_set_verify(ssl_.get(), SSL_VERIFY_PEER | (required ? SSL_VERIFY_FAIL_IF_NO_PEER_CERT : 0), nullptr);
  X509_VERIFY_PARAM_set_time(SSL_get0_param(ssl_.get()), now / 1000);
}

std::string Session::peer_subject() const {
  const X509* const certificate = SSL_get0_peer_certificate(ssl_.get());
  const unsigned char* subject = nullptr;
  std::size_t bytes = 0;
  if (certificate == nullptr || X509_NAME_get0_der(X509_get_subject_name(certificate), &subject, &bytes) != 1)
    return {};
  return {reinterpret_cast<const char*>(subject), bytes};
}

std::string Session::peer_alternative_names() const {
  const X509* const certificate = SSL_get0_peer_certificate(ssl_.get());
  const int index = certificate == nullptr ? -1 : X509_get_ext_by_NID(certificate, NID_subject_alt_name, -1);
  if (index < 0) return {};
  const ASN1_OCTET_STRING* const names = X509_EXTENSION_get_data(X509_get_ext(certificate, index));
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(names)),
          static_cast<std::size_t>(ASN1_STRING_length(names))};
}

WallMs Session::peer_ends() const {
  WallMs ends = 0;
  const STACK_OF(X509)* const chain = SSL_get0_verified_chain(ssl_.get());
  for (int i = 0; i < sk_X509_num(chain); ++i) {  // the count is -1 for a null chain
    const WallMs own = end_of(sk_X509_value(chain, i));
    ends = ends == 0 ? own : std::min(ends, own);
  }
  return ends;
}

bool Session::verify_peer_chain(ssl_ctx_st* context, WallMs now) const {
  X509* const certificate = SSL_get0_peer_certificate(ssl_.get());
  const std::unique_ptr<X509_STORE_CTX, decltype(&X509_STORE_CTX_free)> check(X509_STORE_CTX_new(),
                                                                              &X509_STORE_CTX_free);
  if (certificate == nullptr || check == nullptr) return false;
  ERR_clear_error();
  const bool ready = X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context), certificate,
                                         SSL_get_peer_cert_chain(ssl_.get())) == 1 &&
                     X509_STORE_CTX_set_default(check.get(), "ssl_client") == 1;
  X509_STORE_CTX_set_time(check.get(), 0, now / 1000);
  const bool holds = ready && X509_verify_cert(check.get()) == 1;
  ERR_clear_error();
  return holds;
}

void Session::settle(int result) {
  const int error = SSL_get_error(ssl_.get(), result);
  if (error == SSL_ERROR_WANT_READ) return;
  if (error == SSL_ERROR_ZERO_RETURN) {
    state_ = State::ended;
    return;
  }
  state_ = State::failed;
  const unsigned long code = ERR_peek_error();
  const char* const text = ERR_reason_error_string(code);
  failure_ = {.reason = ERR_GET_REASON(code), .text = text == nullptr ? "unknown" : text};
  if (failure_.reason == SSL_R_CERTIFICATE_VERIFY_FAILED)
    failure_.text = X509_verify_cert_error_string(SSL_get_verify_result(ssl_.get()));
  ERR_clear_error();
}

void Session::advance_handshake(ByteView& bytes) {
  ESC_ASSERT(state_ == State::shakes_hands);
  ERR_clear_error();  // the error queue is per thread
  input_ = bytes;
  const int result = SSL_do_handshake(ssl_.get());
  if (result == 1) {
    state_ = State::open;
  } else {
    settle(result);
  }
  bytes = input_;
}

std::size_t Session::receive(ByteView bytes, ByteSpan plain) {
  ESC_ASSERT(state_ == State::open && plain.size() >= room_for(bytes));
  clear_any_errors();
  input_ = bytes;
  unopened_ += bytes.size();
  std::size_t found = 0;
  // Without read-ahead, OpenSSL consumes one record at a time, so all consumed input has been decrypted after
  // a successful read.
  while (state_ == State::open && found < plain.size()) {
    std::size_t step = 0;
    keep_record_buffer(ssl_.get(), input_.size() > SSL3_RT_MAX_PACKET_SIZE);
    const int result = SSL_read_ex(ssl_.get(), plain.data() + found, plain.size() - found, &step);
    if (result == 1) {
      found += step;
      if (SSL_pending(ssl_.get()) == 0) unopened_ = input_.size();
      if (unopened_ == 0) break;
    } else {
      settle(result);
      if (state_ == State::open) break;
    }
  }
  return found;
}

void Session::send(ByteView plain, bool more) {
  ESC_ASSERT(state_ == State::open);
  if (sends_by_key_ >= sends_per_key_) change_key();
  clear_any_errors();
  std::size_t written = 0;
  keep_record_buffer(ssl_.get(), more);
  const int result = SSL_write_ex(ssl_.get(), plain.data(), plain.size(), &written);
  if (result != 1) return settle(result);
  ESC_ASSERT(written == plain.size());
  ++sends_by_key_;
}

bool Session::change_key() {
  if (SSL_version(ssl_.get()) < TLS1_3_VERSION) return false;
  ERR_clear_error();
  if (SSL_key_update(ssl_.get(), SSL_KEY_UPDATE_NOT_REQUESTED) != 1) return false;
  sends_by_key_ = 0;
  return true;
}

void Session::end() {
  if (state_ != State::open && state_ != State::ended) return;
  ERR_clear_error();
  (void)SSL_shutdown(ssl_.get());  // the peer's close_notify is not awaited
}

}  // namespace esc::tls
