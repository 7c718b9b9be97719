// A non-owning view of a record, which lets a search inspect many records without copying them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

namespace esc::async_client {

// The outcome of the transaction that wrote a record.
enum class TransactionOutcome : std::uint8_t {
  counts,  // committed, or not transactional
  aborted,
  undecided,  // at or after the last stable offset, so the broker reports no outcome yet
  unknown,    // fetched with read_uncommitted, for which the broker does not report aborts
};
// Returns the outcome's name in the API, or an empty string for `counts`.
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
  using Bytes = std::optional<std::string_view>;  // nullopt for a null key or value

  std::int32_t partition = 0;
  std::int64_t offset = 0;
  std::int64_t timestamp = -1;
  Bytes key{};
  Bytes value{};
  std::vector<std::pair<std::string_view, Bytes>> headers{};
  TransactionOutcome fate = TransactionOutcome::counts;

  // Returns the total size of the key, the value and the headers in bytes.
  [[nodiscard]] std::size_t size() const {
    std::size_t bytes = key.value_or("").size() + value.value_or("").size();
    for (const auto& [name, content] : headers) bytes += name.size() + content.value_or("").size();
    return bytes;
  }
};

}  // namespace esc::async_client
