// The keys of [oauth] that describe issuers, and their validation.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config_cluster.h"
#include "config_key.h"

namespace esc::app {

// Sets one key of an entry of oauth.issuers.
[[nodiscard]] Status set_issuer_key(oauth::IssuerConfig& issuer, std::string_view name,
                                    const RawValue& value);
// Parses a TOML array of inline tables. config_toml.cpp defines this function.
[[nodiscard]] Result<std::vector<oauth::IssuerConfig>> parse_issuers(std::string_view text);

void check_oauth(const OauthConfig& config, Problems& problems);

}  // namespace esc::app
