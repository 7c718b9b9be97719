// The interface through which the cores reach the node's mirror thread (docs/decisions/0071-mirrors.md). Any
// core may call it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

namespace esc::broker {

class MirrorHost {
 public:
  virtual ~MirrorHost() = default;
  // Reports that the response to DescribeMirrors may have changed.
  virtual void wake() = 0;
  // Requests a new round of the mirror, and returns its ticket.
  [[nodiscard]] virtual std::int64_t request_round(std::string_view mirror) = 0;
  // Returns the encoded body of a MirrorProgress response, or null if the thread has reported nothing.
  [[nodiscard]] virtual std::shared_ptr<const std::vector<std::byte>> progress() const = 0;
};

}  // namespace esc::broker
