// The injected bugs that reorder requests or store a record twice.
#include <array>

#include "injected_bugs.h"

namespace esc::escsim {
namespace {

constexpr Features kWithSmallTables = Features::until(Feature::small_tables);

// A leader must learn of a new partition between two pipelined batches, which is likely only with long
// delays.
void delay_new_partitions(Scenario& s) {
  s.short_lived_producers = s.changes_automatic_topic = true;
  s.producers_max = 0;
  s.network.slow_one_in = 10;
  s.network.slow_max = 120 * kMillisecond;
}

constexpr std::array kInjectedOrderBugs = std::to_array<InjectedBug>({
    {.name = "first_batch_overtaken",
     .what = "a producer's second batch is stored although its first was rejected",
     .seeds = 3000,
     .apply =
         [](shard::ShardOptions& options) { switch_on(options, broker::InjectedBug::first_batch_overtaken); },
     .sign = "the oldest batch is out of order",
     .nodes = 3,
     .features = kWithSmallTables,
     .surround = delay_new_partitions},
    of_seeds<broker::InjectedBug::requests_overlap>(
        "requests_overlap", "a request starts before an earlier one of its connection has taken effect",
        "overtook a batch", kWithSmallTables),
    of_seeds<replica::InjectedBug::active_producer_evicted>(
        "active_producer_evicted", "a full table evicts a producer that still retries", "is stored twice",
        kWithSmallTables),
    of_seeds<replica::InjectedBug::event_ids_evicted>("event_ids_evicted",
                                                      "a full deduplication window forgets its event ids",
                                                      "is stored twice", kWithSmallTables),
    of_seeds<replica::InjectedBug::event_ids_not_copied>(
        "event_ids_not_copied", "a mirror copies records without their event ids", "records with an event id",
        kWithSmallTables.with(Feature::mirrored)),
});

}  // namespace

std::span<const InjectedBug> injected_order_bugs() {
  return kInjectedOrderBugs;
}

}  // namespace esc::escsim
