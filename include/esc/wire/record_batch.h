// Reads, validates, updates in place and builds Kafka record batches of format v2 (magic 2). Sources:
// https://kafka.apache.org/documentation/#recordbatch, KIP-98, and Kafka's LogValidator. The layout by byte
// offset is:
//
//   0 baseOffset i64 | 8 batchLength i32, counts what follows it | 12 partitionLeaderEpoch i32 | 16 magic i8
//   17 crc u32, CRC-32C of 21..end | 21 attributes i16 | 23 lastOffsetDelta i32 | 27 baseTimestamp i64
//   35 maxTimestamp i64 | 43 producerId i64 | 51 producerEpoch i16 | 53 baseSequence i32 | 57 recordCount i32
//   61 records (compressed as one blob unless the codec is none)
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <limits>
#include <optional>

#include "esc/base/bytes.h"
#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/wire/error_code.h"
#include "esc/wire/types.h"

namespace esc::wire {

inline constexpr std::size_t kBatchHeaderBytes = 61;
inline constexpr std::size_t kBatchLengthEnd = 12;  // leading bytes that batchLength does not count
inline constexpr std::size_t kBatchCrcFrom = 21;
inline constexpr std::int8_t kBatchMagic = 2;
inline constexpr std::int64_t kNoTimestamp = -1;
inline constexpr std::int64_t kNoProducerId = -1;

enum class Codec : std::uint8_t { none = 0, gzip = 1, snappy = 2, lz4 = 3, zstd = 4 };
inline constexpr std::uint8_t kCodecMax = 4;

inline constexpr std::int16_t kAttributeCodecMask = 0x07;
inline constexpr std::int16_t kAttributeLogAppendTime = 0x08;
inline constexpr std::int16_t kAttributeTransactional = 0x10;
inline constexpr std::int16_t kAttributeControl = 0x20;

// A view of one whole batch. Construct it with parse(), which ensures that the accessors stay within the
// buffer. parse() validates neither the CRC nor the records.
class BatchView {
 public:
  BatchView() = default;

  // Returns the first batch in `bytes`. Fails with torn if the batch is truncated (normal at the end of a
  // fetch response), with corruption if batchLength is too small for a header, and with unsupported if the
  // magic is not 2.
  [[nodiscard]] static std::expected<BatchView, Errc> parse(ByteView bytes);

  [[nodiscard]] ByteView bytes() const { return bytes_; }
  [[nodiscard]] std::size_t size() const { return bytes_.size(); }
  [[nodiscard]] std::int64_t base_offset() const { return load_be<std::int64_t>(at(0)); }
  [[nodiscard]] std::int32_t leader_epoch() const { return load_be<std::int32_t>(at(12)); }
  [[nodiscard]] std::int8_t magic() const { return load_be<std::int8_t>(at(16)); }
  [[nodiscard]] std::uint32_t crc() const { return load_be<std::uint32_t>(at(17)); }
  [[nodiscard]] std::int16_t attributes() const { return load_be<std::int16_t>(at(21)); }
  [[nodiscard]] std::int32_t last_offset_delta() const { return load_be<std::int32_t>(at(23)); }
  [[nodiscard]] std::int64_t base_timestamp() const { return load_be<std::int64_t>(at(27)); }
  [[nodiscard]] std::int64_t max_timestamp() const { return load_be<std::int64_t>(at(35)); }
  [[nodiscard]] std::int64_t producer_id() const { return load_be<std::int64_t>(at(43)); }
  [[nodiscard]] std::int16_t producer_epoch() const { return load_be<std::int16_t>(at(51)); }
  [[nodiscard]] std::int32_t base_sequence() const { return load_be<std::int32_t>(at(53)); }
  [[nodiscard]] std::int32_t record_count() const { return load_be<std::int32_t>(at(57)); }
  [[nodiscard]] ByteView payload() const { return bytes_.subspan(kBatchHeaderBytes); }

  // The values 5-7 are not valid codecs, and validate_produce_batch() rejects them.
  [[nodiscard]] Codec codec() const { return static_cast<Codec>(attributes() & kAttributeCodecMask); }
  [[nodiscard]] bool log_append_time() const { return (attributes() & kAttributeLogAppendTime) != 0; }
  [[nodiscard]] bool transactional() const { return (attributes() & kAttributeTransactional) != 0; }
  [[nodiscard]] bool control() const { return (attributes() & kAttributeControl) != 0; }
  [[nodiscard]] bool has_producer_id() const { return producer_id() > kNoProducerId; }
  [[nodiscard]] std::int64_t last_offset() const { return base_offset() + last_offset_delta(); }
  [[nodiscard]] std::int64_t next_offset() const { return last_offset() + 1; }
  // Returns the sequence number of the last record. Sequence numbers wrap from 2147483647 to 0.
  [[nodiscard]] std::int32_t last_sequence() const;
  [[nodiscard]] bool crc_valid() const;

 private:
  explicit BatchView(ByteView bytes) : bytes_(bytes) {}
  [[nodiscard]] const std::byte* at(std::size_t position) const { return bytes_.data() + position; }
  ByteView bytes_;
};

// Iterates over consecutive batches, such as those of a fetch response. It stops at the first corrupt or
// incomplete batch (the server may truncate the last one).
class BatchIterator {
 public:
  explicit BatchIterator(ByteView bytes) : rest_(bytes) {}
  [[nodiscard]] std::optional<BatchView> next();
  // Returns ok if all bytes were consumed, and otherwise torn or corruption.
  [[nodiscard]] Errc end_reason() const { return end_reason_; }
  [[nodiscard]] ByteView rest() const { return rest_; }

 private:
  ByteView rest_;
  Errc end_reason_ = Errc::ok;
};

struct Header {
  String key{};
  NullableBytes value{};
};

struct Record {
  std::int64_t timestamp_delta = 0;
  std::int32_t offset_delta = 0;
  NullableBytes key{};
  NullableBytes value{};
  std::int32_t header_count = 0;
  ByteView headers{};     // encoded; see HeaderIterator
  std::size_t bytes = 0;  // encoded size of the whole record
};

// Iterates over the uncompressed records of a batch. Pass payload() if the codec is none, and otherwise the
// decompressed bytes. It is safe on untrusted input.
class RecordIterator {
 public:
  RecordIterator(ByteView records, std::int32_t record_count) : rest_(records), left_(record_count) {}
  // Returns nullopt at the end or at a malformed record. failed() distinguishes the two.
  [[nodiscard]] std::optional<Record> next();
  // True when a record is malformed, or when bytes remain after the last record.
  [[nodiscard]] bool failed() const { return failed_; }

 private:
  ByteView rest_;
  std::int32_t left_;
  bool failed_ = false;
};

class HeaderIterator {
 public:
  explicit HeaderIterator(const Record& record) : rest_(record.headers), left_(record.header_count) {}
  [[nodiscard]] std::optional<Header> next();
  [[nodiscard]] bool failed() const { return failed_; }

 private:
  ByteView rest_;
  std::int32_t left_;
  bool failed_ = false;
};

struct ProduceBatchLimits {
  std::int16_t produce_version = 9;
  std::size_t batch_bytes_max = 1048588;  // max.message.bytes
  // The size limit for all data that a request sends to one partition. It is the topic's segment size.
  std::size_t set_bytes_max = std::numeric_limits<std::size_t>::max();
  // The current time. A record's timestamp may be up to timestamp_before_max_ms earlier or up to
  // timestamp_after_max_ms later (Kafka's message.timestamp.{before,after}.max.ms). Timestamps are not
  // checked if the topic uses LogAppendTime.
  WallMs now_ms = 0;
  std::int64_t timestamp_before_max_ms = std::numeric_limits<std::int64_t>::max();
  std::int64_t timestamp_after_max_ms = std::numeric_limits<std::int64_t>::max();
  bool log_append_time = false;  // message.timestamp.type
  bool compacted = false;        // every record needs a key
  // The size limit for one record in a compressed batch (max.decompressed.message.bytes).
  std::size_t decompressed_record_bytes_max = std::numeric_limits<std::size_t>::max();
  bool transactions_supported = false;
  bool verify_crc = true;  // false only in tests, because frame CRCs are derived from batch CRCs
  // If true, validation runs check_records() on an uncompressed batch. The caller must always check the
  // records of a compressed batch itself.
  bool verify_records = true;
};

struct BatchVerdict {
  ErrorCode code = ErrorCode::none;
  const char* reason = "";         // static text, for the error message of the response
  std::int32_t record_index = -1;  // index of the invalid record; -1 if the error is not specific to one
  // The largest timestamp found in the records. It is set only if the records were scanned. It can differ
  // from maxTimestamp in the batch header, which the producer may have set incorrectly.
  std::optional<std::int64_t> max_timestamp{};
  [[nodiscard]] bool ok() const { return code == ErrorCode::none; }
};

// Validates the records of one partition in a Produce request before the leader appends them. On success
// `records` is exactly one batch, readable with BatchView::parse.
[[nodiscard]] BatchVerdict validate_produce_batch(NullableBytes records, const ProduceBatchLimits& limits);

// These functions overwrite header fields of one complete, valid batch. The CRC covers the timestamps, so the
// functions that set a timestamp also recompute the CRC. The base offset and the leader epoch are outside the
// CRC.
void stamp_base_offset(ByteSpan batch, std::int64_t base_offset);
void stamp_leader_epoch(ByteSpan batch, std::int32_t leader_epoch);
void stamp_log_append_time(ByteSpan batch, WallMs now_ms);
// Does nothing if the header already has this value.
void stamp_max_timestamp(ByteSpan batch, std::int64_t max_timestamp);
void stamp_crc(ByteSpan batch);

// These functions measure and write Kafka's signed VARINT and VARLONG, the zigzag encodings used in records.
// put_varint() writes up to 10 bytes at `to`.
[[nodiscard]] std::size_t varint_bytes(std::int64_t value);
std::byte* put_varint(std::byte* to, std::int64_t value);
// These functions consume a value from `bytes`. They return nullopt if it is truncated or too long for the
// type.
[[nodiscard]] std::optional<std::int32_t> take_varint(ByteView& bytes);
[[nodiscard]] std::optional<std::int64_t> take_varlong(ByteView& bytes);

struct BatchOptions {
  std::int64_t base_offset = 0;
  std::int32_t leader_epoch = -1;
  std::int64_t producer_id = kNoProducerId;
  std::int16_t producer_epoch = -1;
  std::int32_t base_sequence = -1;
  bool transactional = false;
  bool control = false;
};

// Builds an uncompressed batch in a caller-owned buffer, for clients, tools and tests. compression.h turns
// the result into a compressed one. No allocation.
class BatchBuilder {
 public:
  explicit BatchBuilder(ByteSpan buffer, const BatchOptions& options = {});
  // Appends a record. Returns false and changes nothing if it does not fit.
  [[nodiscard]] bool append(std::int64_t timestamp_ms, NullableBytes key, NullableBytes value,
                            std::span<const Header> headers = {});
  // Writes the header and the CRC and returns the batch, or an empty view if there are no records. The caller
  // may append more records and call finish() again.
  [[nodiscard]] ByteView finish();
  void reset(const BatchOptions& options);
  [[nodiscard]] std::int32_t record_count() const { return record_count_; }
  [[nodiscard]] std::size_t size() const { return used_; }

 private:
  ByteSpan buffer_;
  BatchOptions options_;
  std::size_t used_ = kBatchHeaderBytes;
  std::int32_t record_count_ = 0;
  std::int64_t base_timestamp_ = kNoTimestamp;
  std::int64_t max_timestamp_ = kNoTimestamp;
};

}  // namespace esc::wire
