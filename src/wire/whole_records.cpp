#include "esc/wire/whole_records.h"

#include <lz4frame.h>
#include <snappy-c.h>
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

#include <array>
#include <memory>

namespace esc::wire {
namespace {

using Window = std::array<std::byte, 64 * 1024>;

bool gzip_is_whole(ByteView from, Window& window) {
  constexpr int kGzip = 15 + 16;  // the largest window; gzip's header and trailer
  z_stream stream{};
  if (inflateInit2(&stream, kGzip) != Z_OK) return true;  // out of memory, so assume that the data is valid
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<std::byte*>(from.data()));
  stream.avail_in = static_cast<uInt>(from.size());
  int code = Z_OK;
  while (code == Z_OK) {
    stream.next_out = reinterpret_cast<Bytef*>(window.data());
    stream.avail_out = static_cast<uInt>(window.size());
    code = inflate(&stream, Z_NO_FLUSH);
    if (code == Z_STREAM_END && stream.avail_in > 0) code = inflateReset(&stream);  // another member follows
  }
  inflateEnd(&stream);
  return code == Z_STREAM_END;
}

bool lz4_is_whole(ByteView from, Window& window) {
  LZ4F_dctx* context = nullptr;
  if (LZ4F_isError(LZ4F_createDecompressionContext(&context, LZ4F_VERSION)) != 0) return true;
  const std::unique_ptr<LZ4F_dctx, decltype(&LZ4F_freeDecompressionContext)> owned(
      context, &LZ4F_freeDecompressionContext);
  std::size_t wanted = 1;
  while (true) {
    std::size_t produced = window.size();
    std::size_t consumed = from.size();
    wanted = LZ4F_decompress(context, window.data(), &produced, from.data(), &consumed, nullptr);
    if (LZ4F_isError(wanted) != 0) return false;
    from = from.subspan(consumed);
    if (produced == 0 && consumed == 0) return from.empty() && wanted == 0;
    if (from.empty() && wanted == 0) return true;
  }
}

bool zstd_is_whole(ByteView from, Window& window) {
  constexpr int kWindowLogMax = 24;
  const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(ZSTD_createDCtx(), &ZSTD_freeDCtx);
  if (context == nullptr) return true;
  ZSTD_DCtx_setParameter(context.get(), ZSTD_d_windowLogMax, kWindowLogMax);
  ZSTD_inBuffer in{from.data(), from.size(), 0};
  while (true) {
    ZSTD_outBuffer out{window.data(), window.size(), 0};
    const std::size_t wanted = ZSTD_decompressStream(context.get(), &out, &in);
    if (ZSTD_isError(wanted) != 0)  // accept a large window, because consumers may allow it
      return ZSTD_getErrorCode(wanted) == ZSTD_error_frameParameter_windowTooLarge;
    if (in.pos == in.size && out.pos < out.size) return wanted == 0;
  }
}

// Accepts raw snappy and the block framing of Java's SnappyOutputStream.
bool snappy_is_whole(ByteView from) {
  constexpr std::array<unsigned char, 8> kMagic = {0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0};
  constexpr std::size_t kHeaderBytes = 16;
  const auto is_block = [](ByteView block) {
    return snappy_validate_compressed_buffer(reinterpret_cast<const char*>(block.data()), block.size()) ==
           SNAPPY_OK;
  };
  if (from.size() < kHeaderBytes || std::memcmp(from.data(), kMagic.data(), kMagic.size()) != 0)
    return is_block(from);
  for (from = from.subspan(kHeaderBytes); !from.empty();) {
    if (from.size() < sizeof(std::int32_t)) return false;
    const auto bytes = load_be<std::int32_t>(from.data());
    from = from.subspan(sizeof bytes);
    if (bytes <= 0 || static_cast<std::size_t>(bytes) > from.size()) return false;
    if (!is_block(from.first(static_cast<std::size_t>(bytes)))) return false;
    from = from.subspan(static_cast<std::size_t>(bytes));
  }
  return true;
}

}  // namespace

bool has_whole_records(BatchView batch) {
  if (batch.codec() == Codec::none) return true;
  if (batch.payload().empty()) return false;
  if (batch.codec() == Codec::snappy) return snappy_is_whole(batch.payload());
  const auto window = std::make_unique<Window>();
  if (batch.codec() == Codec::gzip) return gzip_is_whole(batch.payload(), *window);
  return batch.codec() == Codec::lz4 ? lz4_is_whole(batch.payload(), *window)
                                     : zstd_is_whole(batch.payload(), *window);
}

}  // namespace esc::wire
