#include "credentials.h"

#include <algorithm>

#include "esc/base/text.h"
#include "esc/client/socket.h"

namespace esc::mirror {

Result<client::Access> read_credentials(const std::string& directory, const catalog::Mirror& mirror) {
  if (mirror.credentials.empty()) return client::Access();
  const std::string path = directory + "/" + mirror.credentials + ".properties";
  auto file = client::read_access(path, client::BootstrapServers::use);
  if (!file)
    return fail(file.error().code,
                file.error().message + "; every node needs this file in its mirror.credentials_dir");
  const std::vector<std::string> allowed = client::addresses_in(file->access.bootstrap);
  for (const std::string& address : client::addresses_in(mirror.source)) {
    if (std::ranges::count(allowed, address) == 0)
      return fail(Errc::invalid_argument, path + " is not meant for " + shown(address) +
                                              "; add that address to bootstrap.servers in the file");
  }
  const auto& login = file->access.login;
  if (login && (!login->hash || login->tokens != nullptr) && !file->access.tls)
    return fail(Errc::invalid_argument, path +
                                            " would send a password or token without encryption; set "
                                            "security.protocol=SASL_SSL, or use SCRAM");
  return std::move(file->access);
}

}  // namespace esc::mirror
