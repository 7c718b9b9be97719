// Checks what the nodes learn from each other's reports. Each function returns a description of the defect,
// or an empty string.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "world/host.h"

namespace esc::escsim {

// Holds at all times. A reported leader has led in that term, and no report of the node has a higher term.
[[nodiscard]] std::string wrong_reported_leader(const Host& host, const World& world);
// Holds in a healthy cluster. All node links are up, and each report matches its sender's replicas.
[[nodiscard]] std::string outdated_report(const std::vector<std::unique_ptr<Host>>& hosts);

}  // namespace esc::escsim
