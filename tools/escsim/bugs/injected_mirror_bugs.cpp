// The injected bugs of mirrors.
#include <array>

#include "injected_bugs.h"

namespace esc::escsim {
namespace {

void follow_consumer_groups(Scenario& s) {
  s.keeps_following = true;
  s.group_members = 2;
}

void follow_expiring_records(Scenario& s) {
  s.keeps_following = true;
  s.topic_changes = s.forgets = true;
}

constexpr std::array kInjectedMirrorBugs = std::to_array<InjectedBug>({
    {.name = "aborted_batches_copied",
     .what = "the mirror copies the records of open and aborted transactions",
     .seeds = 20,
     .sign = "the copy of output",
     .features = in_mode(Feature::mirrored),
     .transactions = true,
     .mirror_bug = mirror::InjectedBug::aborted_batches_copied},
    {.name = "copies_not_awaited",
     .what = "the mirror stores committed offsets before the copies have reached them",
     .seeds = 30,
     .sign = "the copy of consumer group",
     .features = in_mode(Feature::mirrored),
     .surround = follow_consumer_groups,
     .mirror_bug = mirror::InjectedBug::copies_not_awaited},
    {.name = "promotion_without_gap",
     .what = "a promotion skips no offsets",
     .seeds = 20,
     .apply =
         [](shard::ShardOptions& options) {
           switch_on(options, replica::InjectedBug::promotion_without_gap);
         },
     .sign = "but the gap is",
     .features = in_mode(Feature::mirrored)},
    {.name = "delete_delay_ignored",
     .what = "a copy deletes records without the mirror's delay",
     .seeds = 60,
     .apply =
         [](shard::ShardOptions& options) { switch_on(options, replica::InjectedBug::delete_delay_ignored); },
     .sign = "but the delay is",
     .features = in_mode(Feature::mirrored),
     .surround = follow_expiring_records},
});

}  // namespace

std::span<const InjectedBug> injected_mirror_bugs() {
  return kInjectedMirrorBugs;
}

}  // namespace esc::escsim
