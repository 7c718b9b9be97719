// The options of one data core.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "esc/broker/options.h"
#include "esc/replica/raft_group_options.h"
#include "esc/tls/tls_net.h"
#include "esc/tls/tls_transport.h"

namespace esc::shard {

enum class Idle : std::uint8_t { park, adaptive, spin };

// The bind address of a client listener.
struct ListenAddress {
  std::string host;
  std::uint16_t port = 0;
};

using PeerAddress = peer::PeerAddress;  // the address of another node's peer port

struct ShardOptions {
  CoreId core{0};
  std::optional<std::uint32_t> cpu;  // if set, the thread is pinned to this CPU
  Idle idle = Idle::adaptive;
  Nanos idle_spin = 20 * kMicrosecond;
  // The size of this core's memory for frames (the units in which the WAL is written). start() maps it.
  std::uint64_t frame_arena_bytes = 24 * kMiB;
  std::string listen_host;
  std::uint16_t listen_port = 0;
  std::vector<ListenAddress> more_listeners;           // element i has ListenerId i + 1
  std::string own_socket;                              // path of the admin socket; empty disables it
  std::vector<tls::ListenerTls> listener_tls;          // indexed by ListenerId
  std::vector<tls::ReportedCertificate> certificates;  // all server certificates; empty without TLS
  std::vector<PeerAddress> peers;                      // the other nodes; empty on a single node
  std::string peer_listen_host;
  std::uint16_t peer_listen_port = 0;
  std::string cluster_secret;           // shared by all nodes, proves membership in the handshake
  std::string previous_cluster_secret;  // also accepted during a secret rotation; may be empty
  std::string data_directory;
  std::string wal_directory;
  replica::RaftGroupOptions group;  // template; the shard sets each Raft group's id, paths and memory
  broker::BrokerOptions broker;
  std::uint64_t seed = 1;
};

}  // namespace esc::shard
