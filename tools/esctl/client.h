// Creates blocking Kafka clients that use esctl's security settings and error messages.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "esc/client/blocking_client.h"
#include "esc/client/blocking_cluster.h"

namespace esc::esctl {

using client::Deadline;
using client::Reply;
using Client = client::BlockingClient;

// Reads the properties file for a second cluster, and prints its warnings. An empty path selects plaintext.
[[nodiscard]] Result<client::Access> read_source_access(const std::string& path);

// Sets the client id of all later connections. The text must outlive them.
void set_client_id(std::string_view id);

// The option that names the properties file of a cluster. Only with --command-config do the addresses come
// from --bootstrap.
enum class ConfigOption : std::uint8_t { command_config, source_config, from_config };

struct ClusterAccess {
  const client::Access* settings = &client::program_access();  // must outlive the connections
  ConfigOption option = ConfigOption::command_config;          // error messages name this option
};

// `address` is HOST:PORT, [IPV6]:PORT, or the path of a Unix socket.
[[nodiscard]] Result<Client> connect_to(const std::string& address, Deadline deadline,
                                        ClusterAccess access = {});

// The addresses of the bootstrap servers.
using Bootstrap = std::vector<std::string>;
[[nodiscard]] client::BlockingCluster cluster_at(Bootstrap bootstrap, ClusterAccess access = {});

}  // namespace esc::esctl
