// Resolves host names without blocking the event loop. Each lookup calls getaddrinfo(3) on its own thread,
// and the loop polls for the result.
//
// Each connection attempt starts a new lookup unless the last result is younger than kResponseAge. If a
// lookup takes longer than kTimeout, the previous addresses are used, so that a DNS outage does not partition
// the cluster.
//
// Threading: only the loop's thread may call it. Memory: it keeps one entry per name, which means one per
// peer.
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

  // Lookup threads run on `cpus`, or inherit the caller's affinity if it is empty.
  explicit NameResolver(std::vector<std::uint32_t> cpus) : cpus_(std::move(cpus)) {}

  // Starts a lookup unless one is running or the last result is fresh.
  void look_up(const std::string& host, Nanos now);
  // Returns the name's next address in round-robin order, without a port, or nullopt while the lookup is
  // pending. The error is Errc::not_found if the name does not exist, and Errc::timeout if no name server
  // responded.
  [[nodiscard]] std::optional<std::expected<SocketAddress, Errc>> take(const std::string& host, Nanos now);
  // Returns the number of addresses that take() cycles through.
  [[nodiscard]] std::size_t addresses(const std::string& host);
  // Records that the address from the last take() works, so the next connection attempt starts with it.
  void keep(const std::string& host);

 private:
  struct Entry {
    std::string host;
    std::shared_ptr<NameLookup> asked;  // the lookup in progress, if any
    Nanos asked_at = 0;
    Nanos responded_at = -kResponseAge;
    std::vector<SocketAddress> addresses;  // from the last successful lookup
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
