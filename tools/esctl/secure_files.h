// The files in the directory of esctl secure: the CA, the nodes and the administrator.
#pragma once

#include <string>

#include "esc/client/access.h"
#include "secure_folder.h"
#include "secure_plan.h"

namespace esc::esctl {

inline constexpr const char* kPlanFile = "nodes";
inline constexpr const char* kCaFile = "ca.pem";  // the root certificates that clients trust
inline constexpr const char* kClientsFile = "clients.md";
inline constexpr const char* kAdministratorFile = "admin.properties";

[[nodiscard]] Result<SecurePlan> read_plan(const SecureFolder& folder);
[[nodiscard]] Result<client::Access> read_administrator(const SecureFolder& folder);
// Writes these CA certificates into ca.pem, and into the administrator's file if that exists.
[[nodiscard]] Status let_trust(const SecureFolder& folder, const std::string& cas);

// A directory in which esctl secure has run already.
struct Secured {
  SecureFolder folder;
  SecurePlan plan;
  client::Access administrator;
};
[[nodiscard]] Result<Secured> open_secured(const std::string& directory);

}  // namespace esc::esctl
