// Controller changes the catalog (the cluster metadata). Each node with a replica of Raft group 0 has one,
// and the one on the leader proposes the changes. It also feeds the committed changes to its own node.
//
// Threading: the core of Raft group 0. Memory: uses the heap, because this is not a hot path.
#pragma once

#include <memory>

#include "esc/catalog/feed.h"
#include "esc/controller/committed_catalog.h"
#include "esc/controller/host.h"
#include "esc/controller/operations.h"

namespace esc::replica {
class RaftGroup;
}

namespace esc::controller {

class Controller final : public catalog::Feed {
 public:
  // `group` is the local replica of Raft group 0, which fills `catalog`.
  Controller(Host host, replica::RaftGroup& group, CommittedCatalog& catalog);
  ~Controller() override;

  [[nodiscard]] std::optional<catalog::Update> next(std::optional<Index> known) override;
  [[nodiscard]] catalog::FeedStatus status() const override;

  void submit(AdminBatch& batch);
  void submit(NodeChangeRequest& request);
  void submit(FeatureLevelRequest& request);
  // Completes a batch after AdminBatch::forward. The completion waits until the changes that this node has
  // applied for the batch are in effect.
  void complete(AdminBatch& batch);

  // Handles a service message to Raft group 0 (esc/peer/services.h), and ignores unknown kinds.
  void serve(const peer::RpcCaller& caller, ByteView payload);
  // Until `progress.started` is true, the controller only sets the feature level of a new cluster.
  std::uint32_t do_work(Nanos now, const HostProgress& progress);

  [[nodiscard]] const catalog::Catalog& committed() const;
  // Returns true if no operation or callback is pending, so that the object may be destroyed.
  [[nodiscard]] bool idle() const;
  [[nodiscard]] bool leading() const;
  [[nodiscard]] BalanceStatus balance_status() const;
  // Describes where the nodes disagree on a policy key. Only the leader returns anything.
  [[nodiscard]] std::vector<std::string> policy_differences() const;
  // Returns true if a new cluster is about to set its initial feature level.
  [[nodiscard]] bool initial_level_pending() const;

 private:
  struct Parts;
  std::unique_ptr<Parts> parts_;
};

}  // namespace esc::controller
