#include "esc/catalog/transfer.h"

#include <algorithm>
#include <utility>

namespace esc::catalog {
namespace {

std::size_t retained_size(const TransferredCommand& command) {
  return sizeof command + command.bytes.size();
}

}  // namespace

// A command that fits into no response is sent as part of a snapshot.
void CatalogSender::add(const Update& update) {
  if (update.is_snapshot || update.bytes.size() > limits_.response_bytes) {
    commands_.clear();
    command_bytes_ = 0;
    before_commands_ = update.index;
    return;
  }
  command_bytes_ += retained_size(commands_.emplace_back(update.index, std::string(as_text(update.bytes))));
  for (; command_bytes_ > limits_.retained_bytes; commands_.pop_front()) {
    command_bytes_ -= retained_size(commands_.front());
    before_commands_ = commands_.front().index;
  }
}

// A node without a catalog has only its saved layout, to which no command applies.
std::optional<std::size_t> CatalogSender::position_after(Index known) const {
  if (known == Index(0)) return std::nullopt;
  if (known == before_commands_) return 0;
  const auto found = std::ranges::lower_bound(commands_, known, {}, &TransferredCommand::index);
  if (found == commands_.end() || found->index != known) return std::nullopt;
  return static_cast<std::size_t>(found - commands_.begin()) + 1;
}

TransferResponse CatalogSender::respond(const Catalog& catalog, const TransferRequest& request) {
  if (request.known >= catalog.applied()) return {};
  const std::optional<std::size_t> first = position_after(request.known);
  if (!first) return {.snapshot = snapshot_part(catalog, request)};
  TransferResponse response{.previous = request.known};
  std::size_t bytes = 0;
  for (std::size_t i = *first; i < commands_.size(); ++i) {
    bytes += retained_size(commands_[i]);
    if (i > *first && bytes > limits_.response_bytes) break;
    response.commands.push_back(commands_[i]);
  }
  return response;
}

// Several receivers share one snapshot as long as the retained commands continue it.
SnapshotPart CatalogSender::snapshot_part(const Catalog& catalog, const TransferRequest& request) {
  const bool continues =
      request.snapshot_index == snapshot_index_ && request.snapshot_offset < snapshot_.size();
  const bool reusable =
      !snapshot_.empty() && snapshot_index_ > request.known && position_after(snapshot_index_).has_value();
  if (!continues && !reusable) {
    snapshot_.clear();
    catalog.save(snapshot_);
    snapshot_index_ = catalog.applied();
  }
  const std::size_t offset = continues ? request.snapshot_offset : 0;
  const ByteView rest = ByteView(snapshot_).subspan(offset);
  return {.index = snapshot_index_,
          .total_bytes = snapshot_.size(),
          .offset = offset,
          .bytes = std::string(as_text(rest.first(std::min(rest.size(), limits_.response_bytes))))};
}

Index CatalogReceiver::newest(const Catalog& own) const {
  return copy_ ? std::max(copy_->state().applied(), own.applied()) : own.applied();
}

TransferRequest CatalogReceiver::request(const Catalog& own) const {
  return {.known = newest(own), .snapshot_index = partial_.index, .snapshot_offset = partial_.bytes.size()};
}

bool CatalogReceiver::take(const Catalog& own, const TransferResponse& response) {
  if (response.snapshot.total_bytes > 0) return take_part(own, response.snapshot);
  abandon_snapshot();
  return take_commands(own, response);
}

bool CatalogReceiver::take_commands(const Catalog& own, const TransferResponse& response) {
  Index previous = response.previous;
  for (const TransferredCommand& command : response.commands) {
    if (std::exchange(previous, command.index) != newest(own)) continue;
    if (!copy_ || copy_->state().applied() < own.applied()) copy_.emplace(own);
    if (copy_->apply(command.index, as_bytes(command.bytes))) continue;
    copy_.reset();
    return false;
  }
  return true;
}

bool CatalogReceiver::take_part(const Catalog& own, const SnapshotPart& part) {
  if (part.offset == 0) partial_ = {.index = part.index, .total_bytes = part.total_bytes};
  if (part.index != partial_.index || part.offset != partial_.bytes.size() || part.index <= newest(own)) {
    abandon_snapshot();
    return true;
  }
  partial_.bytes += part.bytes;
  if (partial_.bytes.size() < partial_.total_bytes) return true;
  const SnapshotPart whole = std::exchange(partial_, {});
  QueuedCatalog loaded;
  if (!loaded.load(as_bytes(whole.bytes)) || loaded.state().applied() != whole.index) return false;
  copy_ = std::move(loaded);
  return true;
}

}  // namespace esc::catalog
