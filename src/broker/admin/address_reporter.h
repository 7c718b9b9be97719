// Decides when this node reports its addresses to the leader of Raft group 0 (kServiceHome). The leader then
// updates the replicated node list (src/controller/node_addresses.h).
//
// Threading: the controller's core. The class does no I/O.
#pragma once

#include <utility>
#include <vector>

#include "esc/base/node_record.h"
#include "esc/base/units.h"

namespace esc::broker {

class AddressReporter {
 public:
  // `own` holds this node's addresses from the configuration file. If it has no peer port, the node sends no
  // reports.
  explicit AddressReporter(NodeRecord own) : own_(std::move(own)) {}

  struct View {
    Nanos now = 0;
    NodeId leader;  // the leader of Raft group 0, or 0 if it is unknown, disconnected or this node
    const NodeList* list = nullptr;  // the node list in this node's catalog
  };
  // Returns the report to send to the leader, or an empty vector if none is due.
  [[nodiscard]] std::vector<std::byte> next_update(const View& view);
  // Makes the report due again immediately.
  void on_send_failed() { next_update_ = 0; }

 private:
  NodeRecord own_;
  NodeId reported_to_;
  Nanos next_update_ = 0;
};

}  // namespace esc::broker
