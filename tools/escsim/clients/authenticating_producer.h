// A simulated user that authenticates, consumes and produces while AclAdministrator revokes and restores its
// access. It checks that requests sent after a revocation are denied, and that it receives no record newer
// than the revocation. It sometimes authenticates with a wrong nonce.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client.h"
#include "esc/auth/scram.h"

namespace esc::escsim {

inline constexpr std::string_view kGuest = "guest";
inline constexpr std::string_view kGuestSalt = "salt of sixteen!";

// The guest's access, according to the responses that AclAdministrator has received.
struct Standing {
  std::string password = "first";
  Nanos revoked_at = 0;     // when access was revoked, or 0 if it may be allowed
  WallMs revoked_ms = 0;    // the same time as a record timestamp
  bool locked_out = false;  // authentication must fail too
};

class AuthenticatingProducer final : public Sender {
 public:
  AuthenticatingProducer(World& world, std::uint32_t host_number, std::string name, Prng prng,
                         std::uint64_t first_number, std::shared_ptr<const Standing> standing);
  [[nodiscard]] bool quiet() const override { return !asking_; }

 private:
  Nanos work(Nanos now) override;
  template <class Request>
  void call(const Request& request, std::int16_t version, KafkaLink::ResponseHandler answer);
  void dial();
  void leave();
  // The next message of the login; `then` hears what the node says to it.
  void say(const std::string& message, std::function<void(std::string_view)> then);
  [[nodiscard]] std::string forge(std::string_view challenge) const;
  void on_authenticated();
  [[nodiscard]] std::vector<std::int32_t> possibly_led_here() const;
  void read();
  void on_read(Nanos asked_at, ByteView body);
  void write();
  void on_written(Nanos asked_at, std::int32_t partition, const std::vector<std::uint64_t>& numbers,
                  ByteView body);
  // Something that he has asked for then was done.
  void evaluate(Nanos asked_at, std::string_view what);

  std::shared_ptr<const Standing> standing_;
  std::unique_ptr<KafkaLink> link_;  // null: he is nowhere
  std::vector<std::unique_ptr<KafkaLink>> ended_;
  std::optional<auth::ScramClient> scram_;
  std::string first_;     // message of the login
  std::string password_;  // by which he logs in
  Nanos dialled_at_ = 0;
  bool forges_ = false;
  bool asking_ = false;
  bool leaves_ = false;
  Nanos next_ = 0;
  std::vector<bool> led_here_;  // by partition, as far as he knows
  std::vector<std::int64_t> positions_;
  std::uint64_t next_number_;
};

}  // namespace esc::escsim
