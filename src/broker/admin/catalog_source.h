// The node's catalog::Feed. It takes each change from the first of these sources that has it:
//
//   the local replica of Raft group 0, through its Controller
//   other nodes, through RemoteCatalog
//   the saved layout, which only stands in for a catalog at startup
//
// Threading: the controller's core.
#pragma once

#include <utility>

#include "remote_catalog.h"

namespace esc::controller {
class Controller;
}

namespace esc::broker {

class CatalogSource final : public catalog::Feed {
 public:
  CatalogSource(CoreContext& context, peer::Rpc& rpc, const NodeReports& reports)
      : context_(context), reports_(reports), remote_(context, rpc, reports) {}

  // `local` is null while the node has no replica of Raft group 0.
  void set_controller(controller::Controller* local);
  // Call it before the first next().
  void restore(catalog::Layout layout) { layout_ = std::move(layout); }
  void do_work(Nanos now);

  [[nodiscard]] std::optional<catalog::Update> next(std::optional<Index> known) override;
  [[nodiscard]] catalog::FeedStatus status() const override;
  // Returns the newest catalog of all sources, which the cores may not have yet.
  [[nodiscard]] const catalog::Catalog& newest() const;
  // See RemoteCatalog::abandoned().
  [[nodiscard]] bool abandoned() const { return remote_.abandoned(); }

 private:
  // Returns false if the local replica is missing, or is older than the saved layout.
  [[nodiscard]] bool uses_local() const;
  [[nodiscard]] bool needs_controller(Nanos now) const;
  void warn_without_catalog(Nanos now);

  CoreContext& context_;
  const NodeReports& reports_;
  controller::Controller* local_ = nullptr;
  RemoteCatalog remote_;
  catalog::Layout layout_;
  Nanos local_caught_up_at_ = 0;
  Nanos warn_at_ = 0;
};

}  // namespace esc::broker
