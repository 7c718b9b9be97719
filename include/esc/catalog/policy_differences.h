// Describes for operators where the nodes disagree on a policy key (policy.h). Each text is one sentence
// without a period.
//
// The functions do no I/O.
#pragma once

#include <string>
#include <vector>

#include "esc/catalog/catalog.h"

namespace esc::catalog {

struct AdoptionPreview {
  std::vector<std::string> differences;  // the keys whose values differ, with the value that they will get
  std::vector<std::string> obstacles;    // the keys whose values differ and have no merge
};

// Applies to a cluster that has not adopted a policy.
[[nodiscard]] AdoptionPreview preview_adoption(const Catalog& catalog, const FileValues& files);

// Lists the values in `policy.files` that are not those of the cluster. A dynamic setting settles a
// difference, unless a file is stricter.
[[nodiscard]] std::vector<std::string> unadopted_values(const Catalog& catalog, const Policy& policy);

}  // namespace esc::catalog
