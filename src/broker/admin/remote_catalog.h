// Fetches the catalog from other nodes (docs/decisions/0068-catalog-followers.md).
//
// A node that follows the controller first asks it to confirm its leadership and name its catalog index. The
// node then always has one request waiting there. Any node also fetches from another one that has reported a
// newer catalog for some time, so that it keeps up although it cannot reach the controller.
//
// Threading: the controller's core. Memory: a copy of the catalog, once a change has been fetched.
#pragma once

#include <algorithm>
#include <optional>
#include <string_view>

#include "../cluster/node_reports.h"
#include "esc/broker/core_context.h"
#include "esc/catalog/transfer.h"
#include "esc/peer/rpc.h"

namespace esc::broker {

class RemoteCatalog final : public catalog::Feed {
 public:
  // A node that is behind another node's catalog fetches it after the first time, and stops serving after the
  // second.
  static constexpr Nanos kFetchAfter = 200 * kMillisecond;
  static constexpr Nanos kLaggingAfter = kSecond;

  struct Needs {
    bool follows_controller = false;
    Term local_term{};  // FeedStatus::term of the local replica
    Index oldest{};     // only the controller may supply an older catalog
  };

  RemoteCatalog(CoreContext& context, peer::Rpc& rpc, const NodeReports& reports)
      : context_(context), rpc_(rpc), reports_(reports) {}

  void do_work(Nanos now, const Needs& needs);
  // Continues the catalog of a local replica that closes in this term.
  void inherit(Term term) { term_ = std::max(term_, term); }
  // The status has a leader only while this node follows a controller that has confirmed its leadership.
  [[nodiscard]] catalog::FeedStatus status() const override;
  [[nodiscard]] std::optional<catalog::Update> next(std::optional<Index> known) override {
    return receiver_.next(known);
  }
  // Returns null if nothing has been fetched.
  [[nodiscard]] const catalog::Catalog* fetched() const { return receiver_.state(); }
  // Returns true if a forced reconfiguration has abandoned the history of the fetched catalog.
  [[nodiscard]] bool abandoned() const { return is_abandoned(term_); }

 private:
  struct Leadership {
    NodeId leader{};
    Term term{};
    bool operator==(const Leadership&) const = default;
  };

  [[nodiscard]] const catalog::Catalog& own() const { return context_.cluster().catalog(); }
  [[nodiscard]] Leadership known_leadership() const;
  // Returns true unless a forced reconfiguration separates a catalog of this term from this node or its
  // leader.
  [[nodiscard]] bool shares_history(Term term) const;
  [[nodiscard]] bool is_abandoned(Term term) const;
  void compare_with_reports(Nanos now);
  void follow(Leadership leadership);
  void request_confirmation();
  void on_confirmation(Index known, std::optional<peer::RpcResponse> response);
  [[nodiscard]] NodeId choose_source() const;
  void request_changes();
  void on_changes(std::optional<peer::RpcResponse> response);
  void log_rejection(NodeId node, std::string_view cause, std::string_view fix);
  void cancel(std::optional<peer::Rpc::Tag>& call);

  CoreContext& context_;
  peer::Rpc& rpc_;
  const NodeReports& reports_;
  catalog::CatalogReceiver receiver_;
  Needs needs_;
  FeatureLevel level_;
  Term term_;  // FeedStatus::term of the catalog; 0 if only the open local replica has supplied it

  Leadership followed_;
  std::optional<peer::Rpc::Tag> confirmation_;
  std::optional<Index> confirmed_;  // the catalog index that the followed controller has named
  NodeId source_;
  std::optional<peer::Rpc::Tag> fetch_;
  Nanos retry_at_ = 0;

  NodeId newest_node_;  // the node that reports the newest catalog
  Index awaited_;       // a catalog index that another node had at `awaited_since_`
  Nanos awaited_since_ = 0;
  Nanos behind_for_ = 0;
  Nanos next_comparison_ = 0;
  obs::LogLimiter limiter_{.burst = 1, .interval = 10 * kSecond};
};

}  // namespace esc::broker
