// Determines whether a configured host is this machine. find_host() blocks on name resolution, so it is only
// for startup.
#pragma once

#include <cstdint>
#include <string>

namespace esc::io {

enum class HostPlace : std::uint8_t {
  here,  // an address of this machine, or a name that resolves to one
  // A name that resolves only to loopback addresses. For example, Debian maps the machine's host name to
  // 127.0.1.1.
  named_loopback,
  elsewhere,  // an address that this machine cannot bind
  unknown,    // the name does not exist, or no name server responded
};
[[nodiscard]] HostPlace find_host(const std::string& host);
// Returns true for a loopback address or a name reserved for one, such as localhost. Does not resolve names.
[[nodiscard]] bool is_loopback(const std::string& host);

}  // namespace esc::io
