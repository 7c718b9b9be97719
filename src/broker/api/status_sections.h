// Collects and authorizes the optional sections of a NodeStatus response.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>

#include "../requests/client_history.h"
#include "esc/broker/broker.h"
#include "esc/wire/api/node_status.h"

namespace esc::broker {

// The data that comes from other threads.
struct StatusSections {
  std::int32_t requested = 0;
  std::int32_t collected = 0;
  ClientHistory clients{};
  std::map<std::string, std::int64_t> abort_markers{};  // by topic
  std::map<std::int32_t, std::string> documents{};      // by section
};
using SharedSections = std::shared_ptr<StatusSections>;

// Collects those of the requested sections that the client may see, and then calls `done` on this core.
void collect_sections(Broker& broker, const Request& request, std::int32_t requested,
                      std::function<void(SharedSections)> done);
// Adds the sections that the client may still see to the response, and sends it.
void respond_with_sections(Broker& broker, Request& request, wire::NodeStatusResponse response,
                           const StatusSections& sections);

}  // namespace esc::broker
