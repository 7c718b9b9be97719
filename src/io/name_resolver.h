// Addresses of host names, for connections. getaddrinfo(3) waits for as long as name servers are silent, so a
// thread of its own asks, one for each name that is wanted, and the loop looks whether it has an answer.
//
// Each dial asks anew, unless the last answer is younger than kResponseAge. Servers that give no answer do
// not cut a cluster into pieces: after kTimeout the addresses of the last answer are tried.
//
// Threading: one loop's thread. Memory: an entry for each name ever asked for, that is, of each peer.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "esc/base/result.h"
#include "esc/base/units.h"
#include "socket.h"

namespace esc::io {

struct NameLookup;

class NameResolver {
 public:
  static constexpr Nanos kResponseAge = kSecond;
  static constexpr Nanos kTimeout = 200 * kMillisecond;

  // `cpus`: where the threads run; empty: where the caller does.
  explicit NameResolver(std::vector<std::uint32_t> cpus) : cpus_(std::move(cpus)) {}

  // A dial begins: asks, if need be.
  void look_up(const std::string& host, Nanos now);
  // An address of the name, without its port; the next call gives the next one, in turns. Nothing: there is
  // no answer yet. Errc::not_found: nobody knows the name; Errc::timeout: no name server has answered.
  [[nodiscard]] std::optional<std::expected<SocketAddress, Errc>> take(const std::string& host, Nanos now);
  // How many addresses `take` goes through.
  [[nodiscard]] std::size_t addresses(const std::string& host);
  // The address taken last is a good one: the next dial begins with it.
  void keep(const std::string& host);

 private:
  struct Entry {
    std::string host;
    std::shared_ptr<NameLookup> asked;  // under way
    Nanos asked_at = 0;
    Nanos responded_at = -kResponseAge;
    std::vector<SocketAddress> addresses;  // of the last answer that had any
    std::size_t next = 0;
    std::size_t taken = 0;
    Errc failure = Errc::ok;
  };

  [[nodiscard]] Entry& entry(const std::string& host);
  void ask(Entry& entry, Nanos now);
  static void collect(Entry& entry, Nanos now);

  const std::vector<std::uint32_t> cpus_;
  std::vector<Entry> entries_;
};

}  // namespace esc::io
