#include "transaction_router.h"

#include "esc/base/fields.h"
#include "esc/peer/services.h"

namespace esc::broker {
namespace {

// A payload may exceed this by one message and still fits on every peer link.
constexpr std::size_t kForwardedBytes = 12 * kKiB;
// This bit of the kind means that Message::relatives follows the other fields.
constexpr std::uint8_t kHasRelatives = 0x80;

}  // namespace

void TransactionRouter::send(const txn::Message& message) {
  std::vector<std::byte>& batch = batches_[message.to().value()];
  if (batch.empty()) begun_.push_back(message.to());
  ByteWriter writer(batch);
  const std::size_t start = batch.size();
  write_fields(writer, message);
  if (!message.relatives.empty()) {
    batch[start] |= std::byte{kHasRelatives};
    write_fields(writer, message.relatives);
  }
  if (batch.size() >= kForwardedBytes) flush(message.to());
}

std::uint32_t TransactionRouter::do_work() {
  const auto work = static_cast<std::uint32_t>(begun_.size());
  for (const RaftGroupId group : begun_) flush(group);
  begun_.clear();
  return work;
}

void TransactionRouter::flush(RaftGroupId group) {
  std::vector<std::byte>& batch = batches_[group.value()];
  if (!batch.empty()) rpc_.notify({.group = group}, {.kind = peer::kServiceTransactions}, batch);
  batch.clear();
}

std::vector<txn::Message> TransactionRouter::open(ByteView payload) {
  std::vector<txn::Message> messages;
  ByteReader reader(payload);
  while (!reader.at_end()) {
    txn::Message& message = messages.emplace_back(read_fields<txn::Message>(reader));
    if (const std::uint8_t kind = std::to_underlying(message.kind); kind >= kHasRelatives) {
      message.kind = static_cast<txn::Message::Kind>(kind - kHasRelatives);
      message.relatives = read_fields<std::vector<RaftGroupId>>(reader);
    }
    const bool known = message.kind >= txn::Message::Kind::join &&
                       message.kind <= txn::Message::Kind::abort && message.verdict <= txn::Verdict::commit;
    if (reader.failed() || !known) return {};
  }
  return messages;
}

}  // namespace esc::broker
