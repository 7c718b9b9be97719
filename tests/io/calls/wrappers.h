// What the wrappers of libc and liburing need from the seam. meson.build lists the wrapped symbols.
#pragma once

#include <sys/socket.h>

#include <cerrno>

#include "seam.h"

namespace esc::io::test {

struct Wrappers {
  static inline thread_local Seam* seam = nullptr;

  // Records the call. Returns the result that a rule gives it, if there is one.
  [[nodiscard]] static std::optional<long> enter(const Call& call);

  static auto& hosts() { return seam->hosts_; }
  static auto& mapped_bytes() { return seam->mapped_bytes_; }
  static auto& clock() { return seam->clock_; }
  static auto& slept() { return seam->slept_; }
};

[[nodiscard]] std::string address_text(const sockaddr* address);
// The lengths of the pieces: "3+5+2".
[[nodiscard]] std::string gather_text(const iovec* pieces, std::size_t count);

template <class... Values>
[[nodiscard]] Call::Raw raw_of(Values... values) {
  return {(std::intptr_t)values...};  // this cast takes both pointers and numbers
}

// libc reports an error as -1 and errno.
[[nodiscard]] inline long libc_result(long result) {
  if (result >= 0) return result;
  errno = static_cast<int>(-result);
  return -1;
}
[[nodiscard]] inline long pointer_result(long result) {
  return libc_result(result) < 0 ? 0 : result;
}
[[nodiscard]] inline long plain_result(long result) {
  return result;
}

}  // namespace esc::io::test

// Declares the real function and begins the definition of its wrapper.
#define ESC_WRAPPER(type, symbol, parameters) \
  extern "C" type __real_##symbol parameters; \
  extern "C" type __wrap_##symbol parameters

// Defines a whole wrapper. `convert` turns a rule's result into the function's; the rest describes the call.
#define ESC_WRAP(convert, type, symbol, parameters, arguments, ...)             \
  ESC_WRAPPER(type, symbol, parameters) {                                       \
    if (Wrappers::seam == nullptr) return __real_##symbol arguments;            \
    const auto result = Wrappers::enter(Call({__VA_ARGS__}, raw_of arguments)); \
    return result ? (type)convert(*result) : __real_##symbol arguments;         \
  }
