// DescribeClients (key 20009), version 0, is a private API for `esctl secure`. It lists the clients that have
// connected to the responding node's `kafka.listen` address since that node started.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

using DescribeClientsRequest = EmptyRequest<ApiKey::describe_clients>;

struct DescribeClientsResponse {
  static constexpr ApiKey kApi = ApiKey::describe_clients;
  static constexpr bool kIsRequest = false;

  // A summary of all connections for which the five strings below are equal. The client chooses its id and
  // software strings, so they can contain any bytes.
  struct Client {
    String host{};
    String client_id{};
    String software_name{};  // empty if the client has not sent it
    String software_version{};
    String principal{};
    std::int64_t open_connections = 0;
    std::int64_t closed_connections = 0;
    std::int64_t idle_ms = 0;  // the time since the last activity

    static void describe(auto& field, auto& self) {
      field("host", self.host);
      field("client_id", self.client_id);
      field("software_name", self.software_name);
      field("software_version", self.software_version);
      field("principal", self.principal);
      field("open_connections", self.open_connections);
      field("closed_connections", self.closed_connections);
      field("idle_ms", self.idle_ms);
    }
  };

  ErrorCode error_code = ErrorCode::none;
  std::int64_t uptime_ms = 0;
  Array<Client> clients{};   // the most recently active first
  std::int64_t dropped = 0;  // entries that did not fit into the node's tables or this response

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("uptime_ms", self.uptime_ms);
    field("clients", self.clients);
    field("dropped", self.dropped);
  }
};

}  // namespace esc::wire
