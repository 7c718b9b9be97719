// Keeps the catalog (the cluster metadata) and the feature level of every core up to date. It reads only a
// catalog::Feed, and no replica.
//
//   catalog::Feed -> CatalogFollower -> MetadataReceiver on each core, and CatalogServer
//
// Threading: the controller's core.
#pragma once

#include <optional>

#include "catalog_age.h"
#include "catalog_server.h"
#include "esc/broker/core_context.h"
#include "esc/catalog/feed.h"

namespace esc::broker {

class CatalogFollower {
 public:
  CatalogFollower(CoreContext& context, catalog::Feed& feed, CatalogServer& server)
      : context_(context), feed_(feed), server_(server) {}

  // Begins to follow the feed. Call it only after all cores have started.
  void start();
  std::uint32_t do_work(Nanos now);

  [[nodiscard]] bool started() const { return started_at_.has_value(); }
  [[nodiscard]] Nanos started_at() const { return started_at_.value_or(0); }
  // Returns true once every core has received a catalog.
  [[nodiscard]] bool ready() const { return applied_.has_value(); }
  // Returns the catalog index up to which all changes have been sent to every core.
  [[nodiscard]] Index sent() const { return sent_.value_or(Index(0)); }
  // Returns the catalog index that all cores, and the Raft groups that they lead, have applied.
  [[nodiscard]] Index applied() const { return applied_.value_or(Index(0)); }
  // Returns the feature level that all cores have received.
  [[nodiscard]] FeatureLevel level() const { return level_; }
  // Returns the leader of Raft group 0 as of the last do_work(), or 0 if it is unknown.
  [[nodiscard]] NodeId leader() const { return status_.leader; }
  [[nodiscard]] Term term() const { return status_.term; }

 private:
  void send_level();
  void send_fence();
  std::uint32_t send_updates();
  void watch_age(Nanos now);
  void warn_if_nodes_differ();

  CoreContext& context_;
  catalog::Feed& feed_;
  CatalogServer& server_;
  catalog::FeedStatus status_;
  CatalogAge age_;
  std::optional<Nanos> started_at_;
  std::optional<Index> sent_;
  std::optional<Index> applied_;
  Fence sent_fence_;
  FeatureLevel sent_level_;
  FeatureLevel level_;
};

}  // namespace esc::broker
