#include "credentials.h"

#include <algorithm>

#include "esc/base/text.h"
#include "esc/client/small_file.h"
#include "esc/client/socket.h"

namespace esc::mirror {

Result<client::Access> CredentialsCache::load(const std::string& path) {
  auto content = client::read_small_file(path);
  const auto known = files_.find(path);
  if (content && known != files_.end() && known->second.content == *content) return known->second.access;
  files_.erase(path);
  if (!content) return std::unexpected(content.error());
  auto access = client::parse_access(*content, client::BootstrapServers::use);
  if (!access) return fail(access.error().code, shown(path) + ": " + access.error().message);
  files_.emplace(path, File{.content = std::move(*content), .access = *access});
  return access;
}

Result<client::Access> CredentialsCache::read(const catalog::Mirror& mirror) {
  if (mirror.credentials.empty()) return client::Access();
  const std::string path = directory_ + "/" + mirror.credentials + ".properties";
  auto access = load(path);
  if (!access)
    return fail(access.error().code,
                access.error().message + "; every node needs this file in its mirror.credentials_dir");
  const std::vector<std::string> allowed = client::addresses_in(access->bootstrap);
  for (const std::string& address : client::addresses_in(mirror.source)) {
    if (std::ranges::count(allowed, address) == 0)
      return fail(Errc::invalid_argument, path + " is not meant for " + shown(address) +
                                              "; add that address to bootstrap.servers in the file");
  }
  const auto& login = access->login;
  if (login && (!login->hash || login->tokens != nullptr) && !access->tls)
    return fail(Errc::invalid_argument, path +
                                            " would send a password or token without encryption; set "
                                            "security.protocol=SASL_SSL, or use SCRAM");
  return access;
}

}  // namespace esc::mirror
