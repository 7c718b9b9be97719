#include "transaction_router.h"

#include "esc/base/fields.h"
#include "esc/peer/services.h"

namespace esc::broker {
namespace {

// A payload may exceed this by one message and still fits on every peer link.
constexpr std::size_t kForwardedBytes = 12 * kKiB;

}  // namespace

void TransactionRouter::send(const txn::Message& message) {
  std::vector<std::byte>& batch = batches_[message.to().value()];
  if (batch.empty()) begun_.push_back(message.to());
  ByteWriter writer(batch);
  write_fields(writer, message);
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
    const txn::Message& message = messages.emplace_back(read_fields<txn::Message>(reader));
    const bool known = message.kind >= txn::Message::Kind::join &&
                       message.kind <= txn::Message::Kind::abort && message.verdict <= txn::Verdict::commit;
    if (reader.failed() || !known) return {};
  }
  return messages;
}

}  // namespace esc::broker
