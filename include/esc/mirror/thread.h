// Runs the mirror service of a real node on a thread of its own.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "esc/async_client/connector.h"
#include "esc/broker/mirror_host.h"
#include "esc/obs/log.h"

namespace esc::mirror {

struct ThreadOptions {
  async_client::ConnectorOptions connector{};
  std::string credentials_directory{};
  std::function<void()> prepare_thread{};
};

// Destroying the result stops the thread. Only that thread uses `log`.
[[nodiscard]] std::unique_ptr<broker::MirrorHost> start_thread(ThreadOptions options, obs::LogSource log);

}  // namespace esc::mirror
