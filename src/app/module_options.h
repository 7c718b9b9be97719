// Translates the configuration into the option structs of the modules. NodeParts adds what exists only in a
// running node: credentials, ports and callbacks.
//
// tests/app/config_checks.cpp follows every key from here to the component that uses it.
#pragma once

#include <cstdint>

#include "data_directory.h"
#include "esc/app/config.h"
#include "esc/http/site.h"
#include "esc/io/kernel_loop.h"
#include "esc/mirror/thread.h"
#include "esc/obs/log.h"
#include "esc/obs/metrics.h"
#include "esc/shard/shard.h"
#include "esc/topo/placement.h"

namespace esc::app {

// Returns the address that clients receive in metadata. It is never a wildcard address.
[[nodiscard]] HostPort advertised_address(const Config& config);

[[nodiscard]] obs::LoggerOptions logger_options(const Config& config, int fd, obs::RecentLog& recent);
// `descriptors` is the limit of open files of the process.
[[nodiscard]] io::LoopOptions loop_options(const Config& config, const topo::Plan& plan, std::uint32_t core,
                                           std::uint64_t descriptors, obs::Scope& metrics);
[[nodiscard]] shard::ShardOptions shard_options(const Config& config, const NodeIdentity& identity,
                                                const topo::Plan& plan, std::uint32_t core);
[[nodiscard]] http::SiteOptions site_options(const Config& config, const NodeIdentity& identity);
[[nodiscard]] mirror::ThreadOptions mirror_options(const Config& config);

}  // namespace esc::app
