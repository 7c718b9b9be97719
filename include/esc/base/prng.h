// A small deterministic random number generator (xoshiro256**). Do not use it for secrets.
//
// Each component of a node gets its own generator, which fork() derives from a common seed. If one component
// draws an additional number, the numbers of the other components stay the same.
#pragma once

#include <cstdint>

namespace esc {

class Prng {
 public:
  explicit Prng(std::uint64_t seed);
  [[nodiscard]] std::uint64_t next();
  // Returns a uniform value in [0, bound). `bound` must be positive.
  [[nodiscard]] std::uint64_t below(std::uint64_t bound);
  // Returns a uniform value in [low, high].
  [[nodiscard]] std::int64_t between(std::int64_t low, std::int64_t high);
  // Returns true with probability numerator/denominator.
  [[nodiscard]] bool chance(std::uint64_t numerator, std::uint64_t denominator);
  // Returns an independent generator. The same seed and `stream` always give the same sequence.
  [[nodiscard]] Prng fork(std::uint64_t stream) const;

 private:
  std::uint64_t state_[4];
};

}  // namespace esc
