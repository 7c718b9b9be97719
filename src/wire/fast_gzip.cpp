#include "fast_gzip.h"

#include <isa-l/crc.h>
#include <isa-l/igzip_lib.h>
#include <zlib.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <limits>
#include <memory>

namespace esc::wire {
namespace {

constexpr std::size_t kDeflateWindowBytes = 32 * 1024;
// ISA-L builds large tables for each block, so zlib is faster for blocks with less output than this.
constexpr std::size_t kFastBlockBytesMin = 4 * 1024;
constexpr std::size_t kSmallBlocksMax = 4;

// Both libraries take their input through a pointer to non-const.
std::uint8_t* octets(const std::byte* bytes) {
  return reinterpret_cast<std::uint8_t*>(const_cast<std::byte*>(bytes));
}

// The input from the start of a block, which may be in the middle of a byte.
struct BlockInput {
  BlockInput(ByteView stream, std::size_t bit)
      : bits(std::to_integer<unsigned>(stream[bit / 8]) >> (bit % 8)),
        bit_count(8 - static_cast<int>(bit % 8)),
        rest(stream.subspan(bit / 8 + 1)) {}
  unsigned bits;  // the lowest bit is BFINAL
  int bit_count;
  ByteView rest;
};

class BlockInflater {
 public:
  BlockInflater() : ready_(inflateInit2(&zlib_, -MAX_WBITS) == Z_OK) {}
  ~BlockInflater() { inflateEnd(&zlib_); }
  BlockInflater(const BlockInflater&) = delete;
  BlockInflater& operator=(const BlockInflater&) = delete;

  [[nodiscard]] bool has_valid_header(const BlockInput& block) {
    constexpr int kAfterBlockHeader = 256;  // a flag in z_stream::data_type
    if (!ready_ || inflateReset(&zlib_) != Z_OK ||
        inflatePrime(&zlib_, block.bit_count, static_cast<int>(block.bits)) != Z_OK)
      return false;
    zlib_.next_in = octets(block.rest.data());
    zlib_.avail_in = static_cast<uInt>(block.rest.size());
    zlib_.next_out = zlib_.next_in;  // must not be null, although zlib writes nothing
    zlib_.avail_out = 0;
    const int code = inflate(&zlib_, Z_TREES);
    return (code == Z_OK || code == Z_BUF_ERROR) && (zlib_.data_type & kAfterBlockHeader) != 0;
  }

  // Appends the block to the first `used` bytes of `out`. Returns the number of input bits after the block.
  [[nodiscard]] std::optional<std::size_t> decode(const BlockInput& block, ByteSpan out, std::size_t& used) {
    isal_inflate_init(&isal_);
    const ByteView window = out.first(used).last(std::min(used, kDeflateWindowBytes));
    if (!window.empty() && isal_inflate_set_dict(&isal_, octets(window.data()),
                                                 static_cast<std::uint32_t>(window.size())) != COMP_OK)
      return std::nullopt;
    isal_.read_in = block.bits | 1U;  // BFINAL makes ISA-L stop after this block
    isal_.read_in_length = block.bit_count;
    isal_.next_in = octets(block.rest.data());
    isal_.avail_in = static_cast<std::uint32_t>(block.rest.size());
    isal_.next_out = octets(out.data() + used);
    isal_.avail_out = static_cast<std::uint32_t>(out.size() - used);
    if (isal_inflate(&isal_) != ISAL_DECOMP_OK || isal_.block_state != ISAL_BLOCK_FINISH ||
        isal_.read_in_length < 0)
      return std::nullopt;
    used = out.size() - isal_.avail_out;
    return std::size_t{isal_.avail_in} * 8 + static_cast<std::size_t>(isal_.read_in_length);
  }

 private:
  z_stream zlib_{};
  bool ready_;
  inflate_state isal_{};
};

}  // namespace

std::optional<ByteView> try_fast_inflate(ByteView from, ByteSpan out) {
  if (std::max(from.size(), out.size()) > std::numeric_limits<std::int32_t>::max()) return std::nullopt;
  thread_local const auto inflater = std::make_unique<BlockInflater>();
  const std::size_t end = from.size() * 8;
  std::size_t bit = 0;
  std::size_t used = 0;
  for (std::size_t blocks = 0; bit < end && blocks < kSmallBlocksMax + used / kFastBlockBytesMin; ++blocks) {
    const BlockInput block(from, bit);
    if (!inflater->has_valid_header(block)) break;
    const auto bits_left = inflater->decode(block, out, used);
    if (!bits_left) break;
    if ((block.bits & 1U) != 0)
      return *bits_left < 8 ? std::optional<ByteView>(out.first(used)) : std::nullopt;
    bit = end - *bits_left;
  }
  return std::nullopt;
}

std::optional<ByteView> try_fast_gunzip(ByteView from, ByteSpan out) {
  constexpr std::array<unsigned char, 4> kStart = {0x1f, 0x8b, Z_DEFLATED, 0};  // magic, method, no flags
  constexpr std::size_t kHeaderBytes = 10;
  constexpr std::size_t kTrailerBytes = 8;  // the CRC-32 and the size of the output
  if (from.size() <= kHeaderBytes + kTrailerBytes ||
      std::memcmp(from.data(), kStart.data(), kStart.size()) != 0)
    return std::nullopt;
  const std::byte* const trailer = from.last(kTrailerBytes).data();
  const std::size_t size = load_le<std::uint32_t>(trailer + 4);
  if (size < kFastBlockBytesMin || size > out.size()) return std::nullopt;
  const auto plain =
      try_fast_inflate(from.first(from.size() - kTrailerBytes).subspan(kHeaderBytes), out.first(size));
  const bool intact = plain && plain->size() == size &&
                      crc32_gzip_refl(0, octets(plain->data()), size) == load_le<std::uint32_t>(trailer);
  return intact ? plain : std::nullopt;
}

}  // namespace esc::wire
