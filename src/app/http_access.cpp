#include "http_access.h"

#include <sstream>
#include <string>

#include "esc/io/own_addresses.h"
#include "own_address.h"

namespace esc::app {

http::Access http_access(const Config& config) {
  const bool own = config.admin.listen && io::is_loopback(config.admin.listen->host);
  http::Access access{.read = own || config.http.allow_read || config.http.allow_changes,
                      .changes = own || config.http.allow_changes,
                      .metrics = config.http.allow_metrics,
                      .takes_passwords = own || config.admin.tls};
  if (const std::string name = own_host_name(); !name.empty()) access.host_names.push_back(name);
  if (config.admin.listen) access.host_names.push_back(config.admin.listen->host);
  if (config.kafka.advertise) access.host_names.push_back(config.kafka.advertise->host);
  if (const ClusterNode* node = config.cluster.find(config.node.id)) {
    access.host_names.push_back(node->kafka.host);
    access.host_names.push_back(node->peer.host);
  }
  std::istringstream more(config.http.host_names);
  for (std::string each; std::getline(more >> std::ws, each, ',');) {
    each.erase(each.find_last_not_of(' ') + 1);
    if (!each.empty()) access.host_names.push_back(each);
  }
  return access;
}

}  // namespace esc::app
