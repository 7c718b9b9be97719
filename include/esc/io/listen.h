// Functions that open listening sockets. They block, so the data path must not use them. Error messages give
// the address, the cause and the fix.
#pragma once

#include <sys/socket.h>

#include <cstdint>
#include <string>
#include <vector>

#include "esc/base/result.h"

namespace esc::io {

struct ListeningSocket {
  int fd = -1;  // owned by the caller; closed on exec
  std::uint16_t port = 0;
  sa_family_t family = AF_UNSPEC;
};

// Opens one socket for each address of `host`, all on the same port. For example, localhost yields 127.0.0.1
// and ::1. `host` is a name or an IP address; "" and "*" mean all interfaces. Port 0 selects a free port. If
// the port is in use, the function retries for up to one second.
//
// A `host` that begins with '/' is the path of a Unix socket, which only the current user may open. An
// existing socket file is replaced, so the caller must ensure that no process still uses it.
[[nodiscard]] Result<std::vector<ListeningSocket>> open_listening_sockets(const std::string& host,
                                                                          std::uint16_t port,
                                                                          std::uint32_t backlog);
// Works like open_listening_sockets(), but returns only the first socket.
[[nodiscard]] Result<ListeningSocket> open_listening_socket(const std::string& host, std::uint16_t port,
                                                            std::uint32_t backlog);

}  // namespace esc::io
