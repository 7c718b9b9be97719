// Finds the clients that still use kafka.listen and would lose access after `esctl secure --enforce`.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "json.h"
#include "secure_probe.h"

namespace esc::esctl {

struct RemainingClients {
  struct Client {
    std::int32_t node = 0;
    std::string host{};
    std::string client_id{};
    std::string software_name{};
    std::string software_version{};
    std::string principal{};
    std::int64_t open_connections = 0;
    std::int64_t closed_connections = 0;
    std::int64_t idle_ms = 0;
  };
  std::vector<Client> clients{};
  std::map<std::int32_t, std::int64_t> observed_ms{};  // the uptime of each node that has responded
  std::int64_t dropped = 0;                            // entries that the nodes had no room for
  Status complete{};                                   // fails if a node could not list its clients
};

// Queries the nodes that do not enforce authentication yet. Omits clients that disconnected more than
// `since_ms` ago.
[[nodiscard]] RemainingClients find_remaining_clients(const SecureProbe& probe, const SecurePlan& plan,
                                                      std::int64_t since_ms);
[[nodiscard]] std::string remaining_clients_text(const RemainingClients& remaining);
[[nodiscard]] Json remaining_clients_json(const RemainingClients& remaining);

}  // namespace esc::esctl
