#include "thinning.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <set>
#include <utility>

#include "esc/base/prng.h"

namespace esc::flight {
namespace {

using CauseAndTopics = std::pair<Cause, TopicHash>;

CauseAndTopics cause_and_topics(const RecordedRequest& request) {
  return {request.cause, std::accumulate(request.topics.begin(), request.topics.end(), TopicHash{0})};
}

// `requests` has the slowest first.
std::vector<bool> choose(const std::vector<RecordedRequest>& requests, std::size_t wanted) {
  std::vector<bool> chosen(requests.size());
  std::size_t count = 0;
  const auto add = [&](std::size_t limit, auto&& selects) {
    for (std::size_t i = 0; i < requests.size() && count < limit; ++i) {
      if (!selects(requests[i]) || chosen[i]) continue;
      chosen[i] = true;
      ++count;
    }
  };
  std::set<WallMs> seconds;
  std::set<Cause> causes;
  std::set<CauseAndTopics> topics;
  add(SIZE_MAX, [&](const RecordedRequest& each) { return seconds.insert(each.end_ms() / 1000).second; });
  add(SIZE_MAX,
      [&](const RecordedRequest& each) { return each.weight > 0 && causes.insert(each.cause).second; });
  add(wanted, [&](const RecordedRequest& each) {
    return each.weight > 0 && topics.insert(cause_and_topics(each)).second;
  });
  add(wanted, [](const RecordedRequest& each) { return each.weight > 0; });
  return chosen;
}

}  // namespace

void thin(std::vector<RecordedRequest>& requests, std::size_t wanted) {
  if (requests.empty()) return;
  std::ranges::sort(requests, std::greater(), &RecordedRequest::latency_us);
  const std::vector<bool> chosen = choose(requests, wanted);
  Prng random(static_cast<std::uint64_t>(requests[0].start_us));
  std::vector<RecordedRequest> kept;
  std::map<CauseAndTopics, std::size_t> positions;  // in `kept`
  std::map<Cause, RecordedRequest> drawn;
  for (std::size_t i = 0; i < requests.size(); ++i) {
    RecordedRequest& request = requests[i];
    const CauseAndTopics key = cause_and_topics(request);
    if (chosen[i]) {
      if (request.weight > 0) positions[key] = kept.size();
      kept.push_back(std::move(request));
    } else if (const auto same = positions.find(key); same != positions.end()) {
      kept[same->second].weight += request.weight;
    } else if (request.weight > 0) {
      RecordedRequest& sample = drawn[request.cause];
      const std::uint32_t weight = sample.weight + request.weight;
      if (random.chance(request.weight, weight)) sample = std::move(request);
      sample.weight = weight;
    }
  }
  for (auto& [cause, sample] : drawn) kept.push_back(std::move(sample));
  requests = std::move(kept);
}

}  // namespace esc::flight
