// A bounded table of clients and their connections, for DescribeClients and NodeStatus.
//
// A full table drops the least recently active entry of the host that has the most entries. A host that uses
// a new client id for each connection therefore displaces its own entries, and not those of other hosts.
//
// Threading: one core. Memory: at most 1 KiB for each entry.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "esc/base/units.h"
#include "esc/wire/api/describe_clients.h"

namespace esc::broker {

class ClientHistory {
 public:
  static constexpr std::size_t kEntriesMax = 1000;
  static constexpr std::size_t kLabelBytesMax = 100;

  // The names that a client has sent, each cut to kLabelBytesMax.
  struct Labels {
    std::string client_id{};
    std::string software_name{};
    std::string software_version{};
    auto operator<=>(const Labels&) const = default;
  };
  struct Key {
    std::string host{};
    std::string principal{};
    Labels labels{};
    auto operator<=>(const Key&) const = default;
  };
  struct Use {
    std::uint64_t open = 0;
    std::uint64_t closed = 0;
    Nanos last_active = 0;
  };

  void add(Key key, const Use& use);
  void add(const ClientHistory& other);
  [[nodiscard]] const std::map<Key, Use>& entries() const { return entries_; }
  // Returns the entries for a response, the most recently active first. They point into this table.
  [[nodiscard]] std::vector<wire::DescribeClientsResponse::Client> listed(Nanos now) const;
  [[nodiscard]] std::uint64_t dropped() const { return dropped_; }

 private:
  void shrink();

  std::map<Key, Use> entries_;
  std::uint64_t dropped_ = 0;
};

}  // namespace esc::broker
