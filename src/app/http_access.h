// Derives the allowed HTTP operations and host names from the configuration.
#pragma once

#include "esc/app/config.h"
#include "esc/http/site.h"

namespace esc::app {

[[nodiscard]] http::Access http_access(const Config& config);

}  // namespace esc::app
