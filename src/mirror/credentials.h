// Reads the file with which a node authenticates to a mirror's source.
#pragma once

#include <string>

#include "esc/catalog/mirror.h"
#include "esc/client/access.h"

namespace esc::mirror {

// Returns the TLS and SASL settings of the mirror. Fails if the file is not meant for the mirror's source, or
// would send a secret without encryption.
[[nodiscard]] Result<client::Access> read_credentials(const std::string& directory,
                                                      const catalog::Mirror& mirror);

}  // namespace esc::mirror
