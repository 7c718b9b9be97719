// Checks and reserves TCP ports on this machine.
#pragma once

#include <cstdint>
#include <string>
#include <utility>

#include "esc/base/result.h"

namespace esc::esctl {

// Fails with Errc::already_exists if the port cannot be bound on 127.0.0.1. The message includes `purpose`, a
// suggested fix, and the process that holds the port if this user can see it.
[[nodiscard]] Status check_port_free(std::uint16_t port, const std::string& purpose);

// Keeps other esctl processes from choosing a port between the check that it is free and the node's bind().
// The reservation is an abstract Unix socket (unix(7)), so it ends with the process and, like the port,
// belongs to the network namespace.
class PortReservation {
 public:
  // Fails with Errc::already_exists if another process has reserved the port.
  [[nodiscard]] static Result<PortReservation> acquire(std::uint16_t port);
  PortReservation(PortReservation&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}
  PortReservation& operator=(PortReservation&&) = delete;
  ~PortReservation();

 private:
  explicit PortReservation(int descriptor) : descriptor_(descriptor) {}

  int descriptor_;
};

}  // namespace esc::esctl
