// The seam between src/io and the kernel. The linker routes the calls of libc and liburing through wrappers
// (--wrap). While a Seam exists, the wrappers record the calls of its thread and apply its rules. A call that
// no rule matches goes to the real kernel.
//
// A function has its own name ("fsync"). An io_uring request has the name of its io_uring_prep_ helper in
// capitals ("FSYNC"). A descriptor is recorded as the path of its file, or as "socket".
#pragma once

#include <array>
#include <climits>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "esc/base/units.h"

namespace esc::io::test {

struct Fd {
  int number;
};

// The name or one argument of a call, as text.
struct Arg {
  template <class Number>
    requires std::is_integral_v<Number> || std::is_enum_v<Number>
  Arg(Number number) : text(std::to_string(static_cast<long long>(number))) {}
  Arg(const char* word);
  Arg(const std::string& word);
  Arg(Fd descriptor);
  std::string text;
  int fd = -1;
};
using Args = std::initializer_list<Arg>;

// The text that Seam::take returns for these calls: one line, "name(argument, ...)", for each.
[[nodiscard]] std::string calls(std::initializer_list<Args> list);

struct Call {
  using Raw = std::array<std::intptr_t, 7>;
  Call(Args description, Raw values);
  template <class T>
  [[nodiscard]] T* pointer(std::size_t position) const {
    return reinterpret_cast<T*>(raw[position]);
  }
  std::string name;
  std::string text;
  int fd = -1;  // the first descriptor among the arguments
  Raw raw;      // the arguments of a function; for a request, the address of its io_uring_sqe
};

inline constexpr int kAlways = INT_MAX;

// Selects the calls of one name to which a rule applies.
struct Which {
  std::string containing{};  // a part of the call's text
  int fd = -1;
  int skip = 0;
  int times = 1;
};

class Seam {
 public:
  // Returns the result of the call, with an error as a negative number, or nothing to let the kernel run the
  // call. The seam does not see the calls that this function makes.
  using Replacement = std::function<std::optional<long>(const Call&)>;

  Seam();
  // Fails the test if a rule was not used, or if a descriptor or a mapping has leaked.
  ~Seam();
  Seam(const Seam&) = delete;
  Seam& operator=(const Seam&) = delete;

  // Rules. The newest rule that matches a call applies.
  void replace(const std::string& name, Replacement replacement, const Which& which = {});
  void answer(const std::string& name, long result, const Which& which = {});
  void fail(const std::string& name, int error, const Which& which = {}) { answer(name, -error, which); }
  // The kernel transfers only the first `bytes` of a read, a write or a send.
  void shorten(const std::string& name, std::size_t bytes, const Which& which = {});
  // Sets the numeric addresses of a host name. The seam never asks a name server: other names are unknown.
  void resolve(const std::string& host, const std::vector<std::string>& addresses);

  // Returns and forgets the calls so far: those with the given names, or all but the ones that enter a ring.
  [[nodiscard]] std::string take(std::initializer_list<std::string_view> names = {});
  void forget() { log_.clear(); }
  [[nodiscard]] int count(std::string_view name) const;

  // CLOCK_MONOTONIC stands still from the first use on, and moves only by this function.
  void advance_clock(Nanos time);
  // Sleeps return at once. This is their sum, and the time of std::chrono::steady_clock.
  [[nodiscard]] Nanos slept() const { return slept_; }

 private:
  friend struct Wrappers;
  struct Rule {
    std::string name;
    Which which;
    Replacement replacement;
  };

  std::vector<Rule> rules_;
  std::vector<Call> log_;
  std::map<std::string, std::vector<std::string>> hosts_;
  std::set<std::string> descriptors_before_;
  std::int64_t mapped_bytes_ = 0;
  std::optional<Nanos> clock_;
  Nanos slept_ = 0;
};

}  // namespace esc::io::test
