#include "response_cache.h"

#include <algorithm>

#include "esc/async/busy.h"

namespace esc::http {

namespace {

using std::chrono::seconds;

constexpr seconds kAgeMin{1};
constexpr seconds kAgeMax{10};
constexpr int kRests = 20;  // a response is cached this many times as long as it took to build
constexpr std::size_t kKeptMax = 256;

}  // namespace

bool ResponseCache::fresh(const Kept& kept) const {
  return kept.answer && changes_.known(kept.asked) && Clock::now() < kept.asked + kept.age_max;
}

Task<HandlerResult> ResponseCache::respond(Call& call, Task<HandlerResult> (*make)(Call&)) {
  const auto asked = Clock::now();
  std::erase_if(kept_, [&](const auto& entry) {
    return !entry.second->making && entry.second->asked + entry.second->age_max < asked;
  });
  if (kept_.size() >= kKeptMax) co_return co_await make(call);
  auto& entry = kept_[call.request.target];
  if (entry == nullptr) entry = std::make_shared<Kept>();
  const std::shared_ptr<Kept> kept = entry;
  const auto enough = [&] { return fresh(*kept) || (kept->answer && kept->asked >= asked); };
  while (kept->making && !enough()) co_await kafka_.pause(async::kOthersPause);
  if (enough()) co_return *kept->answer;
  const async::Busy busy(kept->making);
  const auto began = Clock::now();
  HandlerResult answer = co_await make(call);
  kept->answer = answer;
  kept->asked = began;
  // An error is not cached, but waiting requests share it. Otherwise they would time out one after another.
  kept->age_max = answer ? std::clamp<Clock::duration>((Clock::now() - began) * kRests, kAgeMin, kAgeMax)
                         : Clock::duration::zero();
  co_return std::move(answer);
}

}  // namespace esc::http
