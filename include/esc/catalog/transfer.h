// Copies the catalog from one node to another (docs/formats/peer.md, "Catalog transfer").
//
//   CatalogReceiver --TransferRequest: its catalog index--> CatalogSender
//   CatalogReceiver <--TransferResponse: the next commands, or a part of a snapshot--
//
// The classes do no I/O. Threading: each instance belongs to one core.
#pragma once

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "esc/catalog/feed.h"
#include "esc/catalog/transfer_limits.h"

namespace esc::catalog {

struct TransferRequest {
  Index known{};  // 0 if the node has no catalog
  FeatureLevel level{};
  // These two continue a snapshot. They are 0 otherwise.
  Index snapshot_index{};
  std::uint64_t snapshot_offset = 0;
  bool operator==(const TransferRequest&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.known, self.level, self.snapshot_index, self.snapshot_offset);
  }
};

struct TransferredCommand {
  Index index{};
  std::string bytes{};
  bool operator==(const TransferredCommand&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.index, self.bytes); }
};

struct SnapshotPart {
  Index index{};
  std::uint64_t total_bytes = 0;  // 0 if the response has no snapshot
  std::uint64_t offset = 0;
  std::string bytes{};
  bool operator==(const SnapshotPart&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.index, self.total_bytes, self.offset, self.bytes);
  }
};

struct TransferResponse {
  Term term{};  // see FeedStatus::term
  FeatureLevel level{};
  Index previous{};  // the catalog index before the first command
  std::vector<TransferredCommand> commands{};
  SnapshotPart snapshot{};
  bool operator==(const TransferResponse&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.term, self.level, self.previous, self.commands, self.snapshot);
  }
};

class CatalogSender {
 public:
  explicit CatalogSender(TransferLimits limits = {}) : limits_(limits) {}

  // Must get every update of the catalog that respond() gets.
  void add(const Update& update);
  // The caller sets the term and the level of the result.
  [[nodiscard]] TransferResponse respond(const Catalog& catalog, const TransferRequest& request);
  // Frees the snapshot, which is kept so that all of its parts have the same index.
  void drop_snapshot() { snapshot_ = std::vector<std::byte>(); }

 private:
  // Returns the position of the command that follows `known`, or nullopt if that command is not retained.
  [[nodiscard]] std::optional<std::size_t> position_after(Index known) const;
  [[nodiscard]] SnapshotPart snapshot_part(const Catalog& catalog, const TransferRequest& request);

  TransferLimits limits_;
  std::deque<TransferredCommand> commands_;
  Index before_commands_;
  std::size_t command_bytes_ = 0;
  std::vector<std::byte> snapshot_;
  Index snapshot_index_;
};

class CatalogReceiver {
 public:
  // `own` is the catalog that the node has applied, from this source or from another one.
  [[nodiscard]] TransferRequest request(const Catalog& own) const;
  // Ignores a response that does not continue the catalog. Returns false if its content is malformed.
  [[nodiscard]] bool take(const Catalog& own, const TransferResponse& response);
  // Call it before asking another node, whose snapshot may have other bytes.
  void abandon_snapshot() { partial_ = {}; }
  [[nodiscard]] bool awaits_snapshot_part() const { return partial_.total_bytes > 0; }

  // Returns the received catalog, or null if there is none.
  [[nodiscard]] const Catalog* state() const { return copy_ ? &copy_->state() : nullptr; }
  [[nodiscard]] std::optional<Update> next(std::optional<Index> known) {
    return copy_ ? copy_->next(known) : std::nullopt;
  }

 private:
  [[nodiscard]] Index newest(const Catalog& own) const;
  [[nodiscard]] bool take_commands(const Catalog& own, const TransferResponse& response);
  [[nodiscard]] bool take_part(const Catalog& own, const SnapshotPart& part);

  std::optional<QueuedCatalog> copy_;
  SnapshotPart partial_;  // the parts so far, joined
};

}  // namespace esc::catalog
