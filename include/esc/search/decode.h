// Detects the format of a key, a value or a header from its bytes, and converts it to text. The console
// displays this text and searches match it, so the two cannot disagree.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/async_client/record_view.h"
#include "esc/base/units.h"

namespace esc::search {

inline constexpr std::size_t kDecompressedBytesMax = 4 * kMiB;
inline constexpr std::size_t kCompressionRatioMax = 250;

enum class Format : std::uint8_t {
  text,
  utf16,
  json,
  avro,
  protobuf,
  message_pack,
  cbor,
  number32,
  number64,
  binary
};
// The reason that a decoded text represents only part of the data.
enum class Partial : std::uint8_t { no, strings_only, field_numbers, too_large, damaged };

// These functions return the names that the HTTP API uses.
[[nodiscard]] std::string_view name_of(Format format);
[[nodiscard]] std::string_view name_of(Partial partial);

struct Decoded {
  Format format = Format::binary;
  // Valid UTF-8, or the decompressed bytes if the format is `binary`. It is nullopt if the input needs no
  // conversion or has an unknown format.
  std::optional<std::string> content{};
  Partial partial = Partial::no;
  std::uint32_t schema_id = 0;  // from Confluent's wire format; 0 if there is none
  bool gzip = false;
};
[[nodiscard]] Decoded decode(std::string_view bytes, std::size_t decompressed_max = kDecompressedBytesMax);

// A key, a value or a header value that is decoded on first use. The bytes must outlive the object.
class Payload {
 public:
  explicit Payload(async_client::RecordView::Bytes bytes,
                   std::size_t decompressed_max = kDecompressedBytesMax)
      : bytes_(bytes), decompressed_max_(decompressed_max) {}

  [[nodiscard]] bool is_null() const { return !bytes_; }
  [[nodiscard]] std::string_view raw() const { return bytes_.value_or(std::string_view()); }
  [[nodiscard]] const Decoded& decoded();
  // Returns the decoded content, or the raw bytes if there is none.
  [[nodiscard]] std::string_view content();
  // Returns true if `text` equals the raw bytes or their displayed form.
  [[nodiscard]] bool equals(std::string_view text);

  // These functions return false if the payload has not been decoded.
  [[nodiscard]] bool was_partial() const { return decoded_ && decoded_->partial != Partial::no; }
  [[nodiscard]] bool was_binary() const { return decoded_ && decoded_->format == Format::binary; }
  // Returns the size of the converted content, or 0 if there is none so far.
  [[nodiscard]] std::size_t decoded_size() const {
    return decoded_ && decoded_->content ? decoded_->content->size() : 0;
  }

 private:
  async_client::RecordView::Bytes bytes_;
  std::size_t decompressed_max_;
  std::optional<Decoded> decoded_;
};

// The payloads of a record. The view must outlive the object.
class DecodedRecord {
 public:
  explicit DecodedRecord(const async_client::RecordView& record)
      : view(record), key(record.key), value(record.value) {}

  // Returns the header values in the order of `view.headers`. They share one decompression limit.
  [[nodiscard]] std::vector<Payload>& headers();
  [[nodiscard]] bool was_partial() const;
  [[nodiscard]] std::size_t decoded_size() const;

  // The HTTP thread cannot serve other requests within one record, so a filter's work is limited. One unit is
  // the scan of one byte.
  void add_work(std::uint64_t units) { work_ += units; }
  [[nodiscard]] bool over_work_limit() const { return work_ > kWorkMax; }

  const async_client::RecordView& view;
  Payload key;
  Payload value;

 private:
  static constexpr std::uint64_t kWorkMax = 600'000'000;

  std::vector<Payload> headers_;
  std::uint64_t work_ = 0;
};

}  // namespace esc::search
