#include "esc/controller/committed_catalog.h"

#include <gtest/gtest.h>

#include "esc/base/prng.h"

namespace esc::controller {
namespace {

std::vector<std::byte> user_command(std::uint64_t index) {
  return catalog::encode(catalog::command::SetUser{{.name = std::to_string(index)}});
}

std::vector<std::byte> saved(const catalog::Catalog& state) {
  std::vector<std::byte> bytes;
  state.save(bytes);
  return bytes;
}

// Returns the catalog after the commands at the even indexes up to `last`.
catalog::Catalog catalog_at(Index last) {
  catalog::Catalog state;
  for (std::uint64_t index = 2; index <= last.value(); index += 2)
    state.apply(Index(index), user_command(index));
  return state;
}

struct CatalogFeed : testing::Test {
  void commit() {
    const Index index = source.state().applied() + 2;
    ASSERT_TRUE(source.apply(index, 0, user_command(index.value())));
  }
  // Applies one update to `copy`, and describes it.
  std::string read() {
    const std::optional<catalog::Update> update = source.next(known);
    if (!update) return "nothing";
    known = update->index;
    if (update->is_snapshot) {
      EXPECT_TRUE(copy.load(update->bytes).has_value());
    } else {
      copy.apply(update->index, update->bytes);
    }
    return (update->is_snapshot ? "snapshot " : "command ") + std::to_string(update->index.value());
  }

  CommittedCatalog source;
  catalog::Catalog copy;
  std::optional<Index> known;
};

TEST_F(CatalogFeed, begins_with_a_snapshot_and_continues_with_commands) {
  commit();
  EXPECT_EQ(read(), "snapshot 2");
  commit();
  commit();
  EXPECT_EQ(read(), "command 4");
  EXPECT_EQ(read(), "command 6");
  EXPECT_EQ(read(), "nothing");
}

TEST_F(CatalogFeed, sends_a_snapshot_of_the_leader_only_if_it_is_newer) {
  EXPECT_EQ(read(), "snapshot 0");
  commit();
  ASSERT_TRUE(source.load(saved(catalog_at(Index(8)))).has_value());
  EXPECT_EQ(read(), "snapshot 8");
  ASSERT_TRUE(source.load(saved(catalog_at(Index(8)))).has_value());
  EXPECT_EQ(read(), "nothing");
  commit();
  EXPECT_EQ(read(), "command 10");
}

TEST_F(CatalogFeed, never_skips_a_command_or_takes_the_reader_back) {
  Prng prng(1);
  for (int step = 0; step < 3'000; ++step) {
    const std::uint64_t choice = prng.next() % 10;
    if (choice < 4) {
      commit();
    } else if (choice == 4) {  // the source jumps forward or backward, to near the reader
      const std::uint64_t ahead = copy.applied().value() + 2 * (prng.next() % 8);
      ASSERT_TRUE(
          source.load(saved(catalog_at(Index(ahead - std::min<std::uint64_t>(ahead, 12))))).has_value());
    } else {
      const Index before = copy.applied();
      const bool has_newer = !known || source.state().applied() > before;
      ASSERT_EQ(read() != "nothing", has_newer) << step;
      ASSERT_GE(copy.applied(), before);
      ASSERT_EQ(copy.users().size(), copy.applied().value() / 2) << step;
    }
  }
  EXPECT_GT(copy.users().size(), 100u);
}

}  // namespace
}  // namespace esc::controller
