// The result of validating an admin request.
#pragma once

#include <expected>
#include <optional>
#include <string>

#include "esc/catalog/command.h"
#include "esc/wire/error_code.h"

namespace esc::catalog {

struct Rejected {
  wire::ErrorCode code;
  std::string message;
};
// Holds nullopt if the request is valid but changes nothing.
using Validated = std::expected<std::optional<CatalogCommand>, Rejected>;

[[nodiscard]] inline std::unexpected<Rejected> rejected(wire::ErrorCode code, std::string message) {
  return std::unexpected(Rejected{code, std::move(message)});
}

}  // namespace esc::catalog
