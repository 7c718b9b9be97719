#include "esc/base/state_records.h"

#include <gtest/gtest.h>

#include "esc/base/prng.h"
#include "state_values.h"

namespace esc {
namespace {

struct SavedMap {
  void append(std::string_view key, std::vector<std::byte>& out) const {
    if (const auto found = map.find(key); found != map.end())
      ByteWriter(out).text(found->first + "=" + std::to_string(found->second));
  }
  [[nodiscard]] auto appender() const {
    return [this](std::string_view key, std::vector<std::byte>& out) { append(key, out); };
  }
  void change(Prng& prng) {
    const std::string key = std::to_string(prng.below(200));
    saver.before_change(key, appender());
    if (prng.chance(1, 4)) {
      map.erase(key);
    } else {
      map[key] = prng.next();
    }
  }
  [[nodiscard]] std::vector<std::byte> contents() const {
    std::vector<std::byte> all;
    for (const auto& [key, value] : map) append(key, all);
    return all;
  }
  bool save_some(std::uint64_t budget) {
    records.set_budget(budget);
    return saver.save_some(map, appender());
  }

  std::map<std::string, std::uint64_t, std::less<>> map;
  MapSaver saver{StateTable::consumer_groups};
  StateRecords records;
};

TEST(MapSaver, saves_the_map_as_it_was_at_the_start_although_it_changes) {
  Prng prng(1);
  SavedMap saved;
  for (int round = 0; round < 100; ++round) {
    for (std::uint64_t i = prng.below(100); i > 0; --i) saved.change(prng);
    const bool everything = round == 0 || prng.chance(1, 4);
    if (everything) saved.records.bytes().clear();
    const std::vector<std::byte> expected = saved.contents();
    saved.saver.begin(saved.records, everything);
    do {
      for (std::uint64_t i = prng.below(4); i > 0; --i) saved.change(prng);
    } while (!saved.save_some(300));
    ASSERT_EQ(newest_values(saved.records.bytes()), expected) << "round " << round;
  }
}

TEST(MapSaver, writes_only_what_changed_and_keeps_to_its_budget) {
  Prng prng(2);
  SavedMap saved;
  for (int i = 0; i < 1000; ++i) saved.change(prng);
  saved.saver.begin(saved.records, true);
  EXPECT_FALSE(saved.save_some(1000));
  EXPECT_LT(saved.records.bytes().size(), 1000U);
  EXPECT_TRUE(saved.save_some(1'000'000));
  saved.records.bytes().clear();
  saved.change(prng);
  saved.saver.begin(saved.records, false);
  EXPECT_TRUE(saved.save_some(1000));
  EXPECT_GT(saved.records.bytes().size(), 0U);
  EXPECT_LT(saved.records.bytes().size(), 50U);
}

}  // namespace
}  // namespace esc
