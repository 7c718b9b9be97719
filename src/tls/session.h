// One endpoint of a TLS connection, implemented with OpenSSL on memory buffers. It does no I/O and never
// blocks.
//
// Threading: one thread at a time. The handshake and the later records may be processed on different threads.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/units.h"
#include "esc/tls/certificate_policy.h"

struct ssl_st;
struct ssl_ctx_st;
struct x509_st;

namespace esc::tls {

// The maximum plaintext size of a TLS record (RFC 8446, section 5.1).
inline constexpr std::size_t kRecordBytes = 16 * 1024;
// RFC 8446, 5.5 allows 2^24.5 records for one AES-GCM key, and connections live for months.
inline constexpr std::uint64_t kSendsPerKey = 1u << 23;
// The first byte of every TLS connection.
inline constexpr std::byte kHandshakeRecord{0x16};

// Returns the certificate's expiry time.
[[nodiscard]] WallMs end_of(const x509_st* certificate);

class Session {
 public:
  enum class State : std::uint8_t {
    shakes_hands,
    open,
    ended,   // the peer has sent close_notify
    failed,  // failure() gives the cause; output() may hold an alert for the peer
  };

  // A client starts the handshake by calling advance_handshake() with no input.
  enum class Role : std::uint8_t { server, client };

  explicit Session(ssl_ctx_st* context, Role role = Role::server, std::uint64_t sends_per_key = kSendsPerKey);
  Session(const Session&) = delete;  // OpenSSL holds a pointer to this object
  Session& operator=(const Session&) = delete;

  // Sets the client certificate policy. Call it before the handshake. The certificate must be valid at `now`.
  void ask_for_certificate(CertificatePolicy policy, WallMs now);

  [[nodiscard]] State state() const { return state_; }
  // Consumes handshake data from the front of `bytes`. Any bytes that remain after the handshake are input
  // for receive().
  void advance_handshake(ByteView& bytes);
  // Returns an upper bound on the plaintext that receive() can produce from `bytes` and any buffered partial
  // record.
  [[nodiscard]] std::size_t room_for(ByteView bytes) const { return unopened_ + bytes.size(); }
  // Consumes all of `bytes`, decrypts the complete records into `plain`, and returns the plaintext length.
  [[nodiscard]] std::size_t receive(ByteView bytes, ByteSpan plain);
  // Encrypts `plain` into output(). All records except the last are full. With TLS 1.3, the key is updated
  // after `sends_per_key` calls. `more` announces that another call follows immediately.
  void send(ByteView plain, bool more = false);
  // Returns the number of send() calls since the last key update.
  [[nodiscard]] std::uint64_t sends_by_key() const { return sends_by_key_; }
  // Updates the sending key (TLS 1.3 KeyUpdate). Returns false if that is not currently possible.
  bool change_key();
  // Adds a close_notify alert to output().
  void end();

  // --- the peer's certificate, available once the session is open ---
  //
  // Returns the subject as a DER-encoded X.501 Name, or an empty string if there is no certificate.
  [[nodiscard]] std::string peer_subject() const;
  // Returns the DER-encoded subjectAltName extension, or an empty string if there is none.
  [[nodiscard]] std::string peer_alternative_names() const;
  // Returns the earliest expiry time in the verified chain, or 0 if there is no certificate.
  [[nodiscard]] WallMs peer_ends() const;
  // Verifies the certificate against the CAs of `context`, which takes about 0.1 ms.
  [[nodiscard]] bool verify_peer_chain(ssl_ctx_st* context, WallMs now) const;

  // Returns the bytes to send to the peer. Any of the operations above, including receive(), may append to
  // them.
  [[nodiscard]] std::vector<std::byte>& output() { return output_; }

  struct Failure {
    int reason = 0;         // SSL_R_...
    std::string_view text;  // OpenSSL's error text
  };
  [[nodiscard]] const Failure& failure() const { return failure_; }

 private:
  struct Free {
    void operator()(ssl_st* ssl) const;
  };
  friend struct Wire;
  // Updates the state after an unsuccessful OpenSSL call, which either needs more input or has ended the
  // session.
  void settle(int result);

  std::unique_ptr<ssl_st, Free> ssl_;
  ByteView input_;  // unread input of the current call
  std::vector<std::byte> output_;
  std::size_t unopened_ = 0;  // bytes of a partial record buffered in OpenSSL
  std::uint64_t sends_per_key_;
  std::uint64_t sends_by_key_ = 0;
  State state_ = State::shakes_hands;
  Failure failure_;
};

}  // namespace esc::tls
