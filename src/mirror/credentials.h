// Reads the file with which a node authenticates to a mirror's source.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "esc/catalog/mirror.h"
#include "esc/client/access.h"

namespace esc::mirror {

// Keeps the settings of each file while its content is unchanged, so that connections share an OAuth token.
// The settings hold only the paths of certificate and token files, which are read at each use.
class CredentialsCache {
 public:
  explicit CredentialsCache(std::string directory) : directory_(std::move(directory)) {}

  // Returns the TLS and SASL settings of the mirror. Fails if the file is not meant for the mirror's source,
  // or would send a secret without encryption.
  [[nodiscard]] Result<client::Access> read(const catalog::Mirror& mirror);

 private:
  struct File {
    std::string content;
    client::Access access;
  };

  [[nodiscard]] Result<client::Access> load(const std::string& path);

  std::string directory_;
  std::map<std::string, File> files_;  // by path
};

}  // namespace esc::mirror
