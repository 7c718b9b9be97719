// Compares the ISA-L path with zlib, which consumers use.
#include "../../src/wire/fast_gzip.h"

#include <gtest/gtest.h>
#include <zlib.h>

#include <string>
#include <vector>

#include "esc/base/prng.h"
#include "esc/wire/compression.h"

namespace esc::wire::test {
namespace {

constexpr int kRawDeflate = -MAX_WBITS;
constexpr int kGzipFormat = MAX_WBITS + 16;

std::string numbered_text(Prng& prng, std::size_t size) {
  std::string text;
  while (text.size() < size) text += "id=" + std::to_string(prng.below(5000)) + ",";
  return text.substr(0, size);
}

// Compresses `text` with a block boundary in the middle.
std::string zlib_deflated(std::string text, int format, int level = 6, int strategy = Z_DEFAULT_STRATEGY,
                          int flush = Z_BLOCK) {
  std::string out(2 * text.size() + 100, 0);
  z_stream stream{};
  EXPECT_EQ(deflateInit2(&stream, level, Z_DEFLATED, format, 8, strategy), Z_OK);
  stream.next_in = reinterpret_cast<Bytef*>(text.data());
  stream.avail_in = static_cast<uInt>(text.size() / 2);
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  EXPECT_EQ(deflate(&stream, flush), Z_OK);
  stream.avail_in = static_cast<uInt>(text.size() - stream.total_in);
  EXPECT_EQ(deflate(&stream, Z_FINISH), Z_STREAM_END);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return out;
}

std::optional<std::string> zlib_inflated(std::string data, int format, std::size_t size_max) {
  std::string out(size_max, 0);
  z_stream stream{};
  EXPECT_EQ(inflateInit2(&stream, format), Z_OK);
  stream.next_in = reinterpret_cast<Bytef*>(data.data());
  stream.avail_in = static_cast<uInt>(data.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  const bool complete = inflate(&stream, Z_FINISH) == Z_STREAM_END && stream.avail_in == 0;
  out.resize(stream.total_out);
  inflateEnd(&stream);
  return complete ? std::optional(out) : std::nullopt;
}

std::string with_flipped_bit(std::string data, std::size_t bit) {
  data[bit / 8] = static_cast<char>(data[bit / 8] ^ (1 << (bit % 8)));
  return data;
}

TEST(FastGzip, decodes_stored_fixed_and_dynamic_blocks) {
  Prng prng(1);
  for (const std::size_t size : {9000U, 65'536U, 300'001U}) {
    const std::string text = numbered_text(prng, size);
    for (const std::string& data :
         {zlib_deflated(text, kGzipFormat), zlib_deflated(text, kGzipFormat, 0),
          zlib_deflated(text, kGzipFormat, 1, Z_FIXED), zlib_deflated(text, kGzipFormat, 1, Z_HUFFMAN_ONLY),
          zlib_deflated(text, kGzipFormat, 1, Z_DEFAULT_STRATEGY, Z_SYNC_FLUSH)}) {
      std::vector<std::byte> out(size);
      EXPECT_TRUE(as_text(try_fast_gunzip(as_bytes(data), out).value_or(ByteView())) == text) << size;
    }
  }
}

// The streams have no checksum, which would hide a difference between the decoders.
TEST(FastGzip, accepts_a_damaged_stream_only_if_zlib_returns_the_same_bytes) {
  Prng prng(2);
  const std::string text = numbered_text(prng, 800);
  std::vector<std::byte> out(8192);
  int accepted = 0;
  for (const std::string& data :
       {zlib_deflated(text, kRawDeflate), zlib_deflated(text, kRawDeflate, 6, Z_FIXED),
        zlib_deflated(text, kRawDeflate, 6, Z_DEFAULT_STRATEGY, Z_SYNC_FLUSH)}) {
    for (std::size_t bit = 0; bit < data.size() * 8; ++bit) {
      const std::string damaged = with_flipped_bit(data, bit);
      const auto plain = try_fast_inflate(as_bytes(damaged), out);
      if (!plain) continue;
      ++accepted;
      ASSERT_EQ(zlib_inflated(damaged, kRawDeflate, out.size()), std::string(as_text(*plain))) << bit;
    }
    for (std::size_t size = 0; size < data.size(); ++size)
      ASSERT_FALSE(try_fast_inflate(as_bytes(data).first(size), out).has_value()) << size;
  }
  EXPECT_GT(accepted, 1000);
}

TEST(FastGzip, headers_trailers_and_further_members_are_treated_as_in_zlib) {
  const std::string text(9000, 'x');
  const std::string data = zlib_deflated(text, kGzipFormat);
  std::vector<std::byte> out(2 * text.size());
  for (std::size_t bit = 0; bit < data.size() * 8; ++bit) {
    const std::string damaged = with_flipped_bit(data, bit);
    ASSERT_EQ(decompress(Codec::gzip, as_bytes(damaged), out).has_value(),
              zlib_inflated(damaged, kGzipFormat, out.size()).has_value())
        << bit;
  }
  EXPECT_EQ(as_text(decompress(Codec::gzip, as_bytes(data + data), out).value_or(ByteView())), text + text);
  EXPECT_FALSE(decompress(Codec::gzip, as_bytes(data + data.substr(data.size() - 8)), out).has_value());
}

}  // namespace
}  // namespace esc::wire::test
