// An event without a copy of its bytes, for those who look at many.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace esc::async_client {

// What has become of the transaction that an event was written in.
enum class TransactionOutcome : std::uint8_t {
  counts,  // it was committed, or there was none
  aborted,
  undecided,  // it is open, or an older one in the partition is: brokers tell of no end before that one's
  unknown,    // it was read without isolation, and then brokers tell of no aborts
};
// Empty: the event counts.
[[nodiscard]] constexpr std::string_view word_of(TransactionOutcome fate) {
  switch (fate) {
    case TransactionOutcome::counts: break;
    case TransactionOutcome::aborted: return "aborted";
    case TransactionOutcome::undecided: return "undecided";
    case TransactionOutcome::unknown: return "unknown";
  }
  return "";
}

struct RecordView {
  using Bytes = std::optional<std::string_view>;  // nothing: null

  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int64_t timestamp = -1;
  Bytes key{};
  Bytes value{};
  std::vector<std::pair<std::string_view, Bytes>> headers{};
  TransactionOutcome fate = TransactionOutcome::counts;

  // Of key, value and headers.
  [[nodiscard]] std::size_t size() const {
    std::size_t bytes = key.value_or("").size() + value.value_or("").size();
    for (const auto& [name, content] : headers) bytes += name.size() + content.value_or("").size();
    return bytes;
  }
  // In key, value or a header.
  [[nodiscard]] bool has(std::string_view text) const {
    const auto within = [text](const Bytes& bytes) { return bytes && bytes->contains(text); };
    if (within(key) || within(value)) return true;
    for (const auto& [name, content] : headers) {
      if (within(content)) return true;
    }
    return false;
  }
};

}  // namespace esc::async_client
