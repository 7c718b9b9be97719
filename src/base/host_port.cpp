#include "esc/base/host_port.h"

#include <charconv>

#include "esc/base/text.h"

namespace esc {

std::expected<HostPort, std::string_view> split_host_port(std::string_view address) {
  if (!address.contains(':')) return std::unexpected("the port is missing");
  HostPort split{.host = host_of(address)};
  if (split.host.empty()) return std::unexpected("the host is missing");
  if (shown(split.host) != split.host) return std::unexpected("the host contains an invalid character");
  const char* const end = address.data() + address.size();
  const auto [read_to, error] = std::from_chars(address.data() + address.rfind(':') + 1, end, split.port);
  if (error != std::errc() || read_to != end)
    return std::unexpected("the port is not a number from 0 to 65535");
  return split;
}

std::string host_of(std::string_view address) {
  std::string_view host = address.substr(0, address.rfind(':'));
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  return std::string(host);
}

}  // namespace esc
