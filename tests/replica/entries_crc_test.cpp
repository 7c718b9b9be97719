#include "../../src/replica/log/entries_crc.h"

#include <gtest/gtest.h>

#include <vector>

#include "esc/base/crc32c.h"
#include "esc/logfmt/entry.h"
#include "esc/wire/record_batch.h"

namespace esc::replica {
namespace {

// Appends an entry that holds a batch with one record, followed by `trailing` bytes as event ids would be.
void add_batch_entry(std::vector<std::byte>& entries, std::size_t value_bytes, std::size_t trailing) {
  std::vector<std::byte> buffer(value_bytes + 256);
  wire::BatchBuilder builder(buffer, {});
  const std::vector<std::byte> value(value_bytes, std::byte{7});
  ASSERT_TRUE(builder.append(1, {}, wire::NullableBytes(ByteView(value))));
  const ByteView batch = builder.finish();
  const auto size = static_cast<std::uint32_t>(batch.size() + trailing);
  const std::size_t at = entries.size();
  entries.resize(at + logfmt::entry_bytes(size), std::byte{9});
  logfmt::store_entry_header(&entries[at], {.size = size, .kind = logfmt::EntryKind::batch});
  std::memcpy(&entries[at + logfmt::kEntryHeaderBytes], batch.data(), batch.size());
}

TEST(EntriesCrc, combining_equals_continuing) {
  const std::vector<std::uint64_t> words(0x210000, 0x0123456789abcdef);
  const std::uint32_t first = crc32c(as_bytes("first"));
  for (const std::uint32_t size : {0U, 1U, 255U, 256U, 65535U, 65536U, 0x01020304U}) {
    const ByteView second = std::as_bytes(std::span(words)).first(size);
    EXPECT_EQ(combine_crcs(first, crc32c(second), size), crc32c(second, first)) << size;
  }
}

TEST(EntriesCrc, equals_the_crc_of_all_bytes) {
  std::vector<std::byte> entries;
  for (const std::size_t bytes : {5000U, 1U, 1900U, 2001U, 2002U, 70'000U, 10U}) {
    add_batch_entry(entries, bytes, bytes % 2 * 40);
    EXPECT_EQ(entries_crc(entries), crc32c(entries)) << bytes;
  }
}

TEST(EntriesCrc, does_not_read_the_records_of_a_large_batch) {
  std::vector<std::byte> entries;
  add_batch_entry(entries, 5000, 0);
  const std::uint32_t intact = crc32c(entries);
  entries[3000] ^= std::byte{1};
  EXPECT_EQ(entries_crc(entries), intact);
}

}  // namespace
}  // namespace esc::replica
