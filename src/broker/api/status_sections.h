// Collects and authorizes the optional sections of a NodeStatus response.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "../requests/client_history.h"
#include "esc/broker/broker.h"
#include "esc/wire/api/node_status.h"
#include "slow_section.h"

namespace esc::broker {

// The data that comes from other threads.
struct StatusSections {
  explicit StatusSections(const wire::NodeStatusRequest& request)
      : requested(request.sections),
        placed_topics(request.placed_topics.begin(), request.placed_topics.end()),
        slow(request.slow_query) {}

  std::int32_t requested;
  std::int32_t collected = 0;
  ClientHistory clients{};
  std::map<std::string, std::int64_t> abort_markers{};  // by topic
  std::map<std::int32_t, std::string> documents{};      // by section
  std::vector<flight::BudgetUse> budgets{};
  std::set<std::string> placed_topics;
  SlowSection slow;
};
using SharedSections = std::shared_ptr<StatusSections>;

// Collects those of the requested sections that the client may see, and then calls `done` on this core.
void collect_sections(Broker& broker, Request& request, const SharedSections& sections,
                      std::function<void(SharedSections)> done);
// Adds the sections that the client may still see to the response, and sends it.
void respond_with_sections(Broker& broker, Request& request, wire::NodeStatusResponse response,
                           StatusSections& sections);

}  // namespace esc::broker
