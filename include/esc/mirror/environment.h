// The clocks and connections through which mirrors reach the outside, so that the simulator can run them.
//
// Threading: one thread.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "esc/async/task.h"
#include "esc/async_client/kafka_call.h"
#include "esc/base/bug_injection.h"
#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/catalog/mirror.h"
#include "esc/mirror/injected_bug.h"

namespace esc::mirror {

using async::Task;

// A connection to one broker. async_client::KafkaLink documents the functions.
class Link {
 public:
  virtual ~Link() = default;
  [[nodiscard]] virtual Task<Status> perform(async_client::KafkaCall& call, Nanos time_limit,
                                             std::int16_t newest) = 0;
  [[nodiscard]] virtual bool usable() const = 0;
};

class Environment {
 public:
  virtual ~Environment() = default;
  [[nodiscard]] virtual Nanos now() const = 0;
  [[nodiscard]] virtual WallMs wall_ms() const = 0;
  // Calls `then` from the event loop after `time`.
  virtual void after(Nanos time, std::function<void()> then) = 0;
  // Connects to a node of this cluster as the node's own user. An empty address selects this node.
  [[nodiscard]] virtual Task<Result<std::unique_ptr<Link>>> open_local(std::string address) = 0;
  [[nodiscard]] virtual Task<Result<std::unique_ptr<Link>>> open_source(catalog::Mirror mirror,
                                                                        std::string address) = 0;
  // Stores the body of a MirrorProgress response (see broker::MirrorHost).
  virtual void publish(std::vector<std::byte> report) = 0;
  // Writes a problem that needs an operator to the server log.
  virtual void warn(std::string_view mirror, std::string_view problem) = 0;
  [[nodiscard]] virtual BugInjection<InjectedBug> injected_bug() const { return {}; }
};

}  // namespace esc::mirror
