#include "esc/monitor/http_address.h"
#include "esc/base/host_port.h"

namespace esc::monitor {

bool is_loopback_address(const std::string& address) {
  const std::string host = host_of(address);
  return host.starts_with("127.") || host == "localhost" || host == "::1";
}

std::string reachable_http_address(const std::string& listen, const std::string& kafka) {
  if (!listen.contains(':')) return {};
  const std::string host = host_of(listen);
  if (host == "0.0.0.0" || host == "::" || host == "*")
    return kafka.substr(0, kafka.rfind(':')) + listen.substr(listen.rfind(':'));
  return is_loopback_address(listen) && !is_loopback_address(kafka) ? std::string() : listen;
}

}  // namespace esc::monitor
