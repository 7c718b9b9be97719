// Fuzzes the TLS server with arbitrary bytes, and with a client's stream that is split and modified in
// transit. The server must receive the client's data in order from the start, or end the session.
//
// The first byte selects the TLS version, and whether the remaining bytes go directly to the server. If they
// do not, the next two bytes give the position of a byte to modify (0 for none), and each further byte gives
// the length of the next piece of the stream.
#include <cstdint>
#include <cstdlib>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "../../src/tls/session.h"
#include "tls/certificate.h"
#include "tls/client.h"

namespace esc::tls {
namespace {

constexpr std::size_t kSaidBytes = 20'000;  // more than a record

void require(bool condition) {
  if (!condition) std::abort();
}

class Server {
 public:
  void hear(ByteView bytes) {
    if (session_.state() == Session::State::shakes_hands) session_.advance_handshake(bytes);
    if (bytes.empty() || session_.state() != Session::State::open) return;
    std::string plain(session_.room_for(bytes), '\0');
    heard_ += plain.substr(0, session_.receive(bytes, std::as_writable_bytes(std::span(plain))));
  }
  [[nodiscard]] std::vector<std::byte> answer() { return std::exchange(session_.output(), {}); }
  [[nodiscard]] const std::string& heard() const { return heard_; }
  [[nodiscard]] bool is_open() const { return session_.state() == Session::State::open; }

 private:
  Session session_{test::credentials().context()};
  std::string heard_;
};

void cut_and_change(int version, std::size_t changed, ByteView pieces) {
  static const std::string kSaid = test::pattern(kSaidBytes);
  test::Client client(version);
  Server server;
  client.hear({});
  std::size_t passed = 0;
  std::size_t next = 0;
  bool spoken = false;
  for (std::string stream = client.take(); !stream.empty(); stream = client.take()) {
    if (changed >= passed && changed - passed < stream.size() && changed > 0) stream[changed - passed] ^= 1;
    for (std::size_t at = 0; at < stream.size();) {
      const std::size_t length =
          pieces.empty() ? stream.size() : 1 + std::to_integer<std::size_t>(pieces[next++ % pieces.size()]);
      const std::string_view piece = std::string_view(stream).substr(at, length);
      server.hear(as_bytes(piece));
      at += piece.size();
    }
    passed += stream.size();
    client.hear(server.answer());
    if (!spoken && client.is_open()) {
      client.say(kSaid);
      spoken = true;
    }
  }
  require(kSaid.starts_with(server.heard()));
  if (changed == 0 || changed >= passed) require(server.is_open() && server.heard() == kSaid);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const ByteView bytes = std::as_bytes(std::span(data, size));
  if ((data[0] & 2) != 0) {
    Server server;
    server.hear(bytes.subspan(1));
    require(server.heard().empty());
    return 0;
  }
  if (size < 3) return 0;
  const std::size_t changed = std::size_t{data[1]} << 8 | data[2];
  cut_and_change((data[0] & 1) != 0 ? TLS1_3_VERSION : TLS1_2_VERSION, changed, bytes.subspan(3));
  return 0;
}

}  // namespace esc::tls
