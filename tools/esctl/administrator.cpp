#include "administrator.h"

#include <unistd.h>

#include <filesystem>

#include "cluster_client.h"

namespace esc::esctl {

namespace {

constexpr const char* kNodeSocket = "/var/lib/escd/admin.sock";  // of the installed service

}  // namespace

std::string admin_socket(const Options& options) {
  if (!options.socket.empty()) return std::filesystem::absolute(options.socket).string();
  return !options.names_bootstrap && ::access(kNodeSocket, R_OK | W_OK) == 0 ? kNodeSocket : "";
}

Result<Client> connect_as_administrator(const Options& options) {
  const std::string socket = admin_socket(options);
  return socket.empty() ? connect_any(options.addresses(), options.deadline())
                        : connect_to(socket, options.deadline());
}

}  // namespace esc::esctl
