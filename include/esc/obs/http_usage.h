// How full the limits of the HTTP server are. Its thread writes here, and data core 0 reports the values
// together with the limits of the broker.
//
// Threading: any thread. take() never waits.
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
    std::string largest;  // such as "user alice"; empty: unknown
    std::uint64_t rejections = 0;
    std::string rejected;  // the subject of the last one
  };
  using Uses = std::array<Use, 4>;  // by Limit

  void measure(Limit limit, std::uint64_t used, std::uint64_t maximum, std::string largest = {});
  void reject(Limit limit, std::string subject);
  // Resets the rejections. Nothing: the other thread is writing, so try again.
  [[nodiscard]] std::optional<Uses> take();

 private:
  std::mutex mutex_;
  Uses uses_;
};

}  // namespace esc::obs
