// Fuzzes the SASL messages that a server and a client receive. Authentication must never succeed, and a
// parsed name must survive a round trip. The first line is the first message, and the rest is the second.
#include <cstdint>
#include <cstdlib>
#include <string>
#include <string_view>

#include "esc/auth/plain.h"
#include "esc/auth/scram.h"

namespace esc::auth {
namespace {

void require(bool condition) {
  if (!condition) std::abort();
}

void ask_server(std::string_view first, std::string_view last) {
  static const Credential nobody = unknown_user(Hash::sha_256, "key", "nobody");
  ScramServer server;
  const auto asker = server.begin(first);
  if (!asker) return;
  static_cast<void>(server.challenge(nobody, "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0"));
  require(!server.finish(last).has_value());

  ScramClient client(Hash::sha_256, asker->user, "pencil", "nonce", asker->acts_for);
  const auto again = server.begin(client.first());
  require(again.has_value() && again->user == asker->user && again->acts_for == asker->acts_for);
}

void answer_client(std::string_view challenge, std::string_view last) {
  ScramClient client(Hash::sha_256, "user", "a password that no seed knows", "rOprNGfwEbeRWgbNEkqO");
  static_cast<void>(client.first());
  static_cast<void>(client.respond(challenge));
  require(!client.verify(last).has_value());
}

void read_plain(std::string_view message) {
  const auto plain = parse_plain(message);
  if (!plain) return;
  const std::string zero(1, '\0');
  require(plain->acts_for + zero + plain->user + zero + plain->password == message);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const std::string_view first = text.substr(0, text.find('\n'));
  const std::string_view last = first.size() == size ? "" : text.substr(first.size() + 1);
  ask_server(first, last);
  answer_client(first, last);
  read_plain(text);
  return 0;
}

}  // namespace esc::auth
