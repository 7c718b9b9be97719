// Tracks how close the HTTP server is to its resource limits. The HTTP thread writes the values. The broker's
// thread on core 0 collects them with take() and reports them together with the broker's own usage.
//
// Threading: any thread. take() never blocks.
#pragma once

#include <array>
#include <cstdint>
#include <mutex>
#include <optional>
#include <string>

namespace esc::obs {

class HttpUsage {
 public:
  enum class Limit : std::uint8_t { connections, streams, users, consumers };
  struct Use {
    std::uint64_t used = 0;
    std::uint64_t maximum = 0;
    std::string largest;  // the largest user of the resource, such as "user alice"; empty if unknown
    std::uint64_t rejections = 0;
    std::string rejected;  // the subject (such as a user) of the last rejection
  };
  using Uses = std::array<Use, 4>;  // indexed by Limit

  void measure(Limit limit, std::uint64_t used, std::uint64_t maximum, std::string largest = {});
  void reject(Limit limit, std::string subject);
  // Returns the usage and resets the rejection counts. Returns nullopt if another thread holds the lock, in
  // which case the caller retries later.
  [[nodiscard]] std::optional<Uses> take();

 private:
  std::mutex mutex_;
  Uses uses_;
};

}  // namespace esc::obs
