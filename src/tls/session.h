// One side of a TLS connection, over memory: bytes go in and out by calls, and nothing waits.
//
// Threading: one thread at a time. The handshake may be worked on by another one than the records.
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

// RFC 8446, 5.1: what one record takes.
inline constexpr std::size_t kRecordBytes = 16 * 1024;
// RFC 8446, 5.5 allows 2^24.5 records for one AES-GCM key, and connections live for months.
inline constexpr std::uint64_t kSendsPerKey = 1u << 23;
// With which a connection begins that speaks TLS.
inline constexpr std::byte kHandshakeRecord{0x16};

// When the certificate is valid no more.
[[nodiscard]] WallMs end_of(const x509_st* certificate);

class Session {
 public:
  enum class State : std::uint8_t {
    shakes_hands,
    open,
    ended,   // the other side has said that it sends nothing more
    failed,  // failure() says why; output() may have an alert for the other side
  };

  // A client begins: its first shake_hands() has no bytes yet.
  enum class Role : std::uint8_t { server, client };

  explicit Session(ssl_ctx_st* context, Role role = Role::server, std::uint64_t sends_per_key = kSendsPerKey);
  Session(const Session&) = delete;  // OpenSSL knows where it is
  Session& operator=(const Session&) = delete;

  // Before the handshake. The other side's certificate has to hold at this time.
  void ask_for_certificate(CertificatePolicy policy, WallMs now);

  [[nodiscard]] State state() const { return state_; }
  // Takes from the front of `bytes` what belongs to the handshake. What is left when it ends are records.
  void shake_hands(ByteView& bytes);
  // How much plaintext receive() may find at the most, with what is left of an unfinished record.
  [[nodiscard]] std::size_t room_for(ByteView bytes) const { return unopened_ + bytes.size(); }
  // Takes all of `bytes` and writes what they say to `plain`; returns its length.
  [[nodiscard]] std::size_t receive(ByteView bytes, ByteSpan plain);
  // Records for the other side: full ones, and a shorter one at the end. With TLS 1.3 the key changes after
  // `sends_per_key` calls.
  void send(ByteView plain);
  // How often send() was called since the key was new.
  [[nodiscard]] std::uint64_t sends_by_key() const { return sends_by_key_; }
  // TLS 1.3: what is sent from here on is encrypted by another key. False: not now.
  bool change_key();
  // Tells the other side that nothing more comes.
  void end();

  // --- the other side's certificate, once the session is open ---
  // Its subject, an X.501 Name in DER; empty: it has shown none.
  [[nodiscard]] std::string peer_subject() const;
  // The DER of its subjectAltName extension; empty if it has none.
  [[nodiscard]] std::string peer_alternative_names() const;
  // When it, or one of those between it and its CA, is valid no more; 0: it has shown none.
  [[nodiscard]] WallMs peer_ends() const;
  // Whether it holds by the CAs of this context. Some 0.1 ms.
  [[nodiscard]] bool peer_holds(ssl_ctx_st* context, WallMs now) const;

  // What is to be sent to the other side. Any call above may add to it, receive() too.
  [[nodiscard]] std::vector<std::byte>& output() { return output_; }

  struct Failure {
    int reason = 0;         // SSL_R_...
    std::string_view text;  // OpenSSL's
  };
  [[nodiscard]] const Failure& failure() const { return failure_; }

 private:
  struct Free {
    void operator()(ssl_st* ssl) const;
  };
  friend struct Wire;
  // After a call that did not succeed: it wants more bytes, or the session is over.
  void settle(int result);

  std::unique_ptr<ssl_st, Free> ssl_;
  ByteView input_;  // during a call
  std::vector<std::byte> output_;
  std::size_t unopened_ = 0;  // bytes of an unfinished record that OpenSSL has
  std::uint64_t sends_per_key_;
  std::uint64_t sends_by_key_ = 0;
  State state_ = State::shakes_hands;
  Failure failure_;
};

}  // namespace esc::tls
