#include "secure_files.h"

#include <fmt/format.h>

#include <filesystem>
#include <utility>

#include "esc/base/text.h"

namespace esc::esctl {

Result<SecurePlan> read_plan(const SecureFolder& folder) {
  const auto text = folder.read(kPlanFile);
  if (!text) return std::unexpected(text.error());
  auto plan = parse_plan(*text);
  if (!plan)
    return fail(Errc::corruption, fmt::format("cannot parse {}/{}. Remove it and run esctl secure again",
                                              shown(folder.path()), kPlanFile));
  return std::move(*plan);
}

Result<client::Access> read_administrator(const SecureFolder& folder) {
  const auto text = folder.read(kAdministratorFile);
  if (!text) return std::unexpected(text.error());
  auto access = client::parse_access(*text);
  if (access && !access->login)
    access = fail(Errc::invalid_argument, "the file contains no SASL credentials");
  if (!access)
    return fail(access.error().code,
                fmt::format("{}/{}: {}", shown(folder.path()), kAdministratorFile, access.error().message));
  return access;
}

Status let_trust(const SecureFolder& folder, const std::string& cas) {
  if (Status status = folder.replace(kCaFile, cas); !status) return status;
  if (!folder.has(kAdministratorFile)) return {};
  const auto properties = folder.read(kAdministratorFile);
  if (!properties) return std::unexpected(properties.error());
  return folder.replace(kAdministratorFile, with_cas(*properties, cas));
}

Result<Secured> open_secured(const std::string& directory) {
  if (!std::filesystem::is_directory(directory))
    return fail(Errc::not_found, fmt::format("the directory {} does not exist. Use --dir to specify the "
                                             "directory from the first run of esctl secure",
                                             shown(directory)));
  auto folder = SecureFolder::open(directory);
  if (!folder) return std::unexpected(folder.error());
  auto plan = read_plan(*folder);
  if (!plan) return std::unexpected(plan.error());
  auto administrator = read_administrator(*folder);
  if (!administrator) return std::unexpected(administrator.error());
  return Secured{
      .folder = std::move(*folder), .plan = std::move(*plan), .administrator = std::move(*administrator)};
}

}  // namespace esc::esctl
