// The injected bugs that reorder requests or store a record twice. No bug adjusts the scenario.
#include <array>

#include "injected_bugs.h"

namespace esc::escsim {
namespace {

constexpr Features kWithSmallTables = Features::until(Feature::small_tables);

constexpr std::array kInjectedOrderBugs = std::to_array<InjectedBug>({
    of_seeds<broker::InjectedBug::first_batch_overtaken>(
        "first_batch_overtaken", "a producer's second batch is stored although its first was rejected",
        "the oldest batch is out of order", kWithSmallTables),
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
