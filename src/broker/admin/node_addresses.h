// Where the nodes live. Each one's own file says it: the node tells the leader of group 0, which writes it
// into the list of nodes, and so everybody hears of it, clients too.
//
//   own file -> kServiceHome -> leader of group 0: settle() -> the list in group 0's log (NodeAdmin)
//
// An address at which another node lives is not taken: the cluster goes on with the one that it knows. Two
// nodes may change places, as what both say counts together.
//
// Threading: the core of group 0. Memory: an address per node.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/feature_level.h"
#include "esc/base/units.h"
#include "esc/obs/log.h"
#include "esc/replica/node_record.h"

namespace esc::broker {

// What others can connect to, as far as one can see.
[[nodiscard]] bool usable_address(const std::string& host, std::uint16_t port);
[[nodiscard]] bool numeric_address(const std::string& host);
// Release 0.1.0 asks no name server.
inline constexpr FeatureLevel kLevelWithNames{2};

class NodeAddresses {
 public:
  // `own`: as the configuration has it; without a port there is nothing to tell.
  explicit NodeAddresses(replica::NodeRecord own) : own_(std::move(own)) {}

  // --- at every node ---
  struct View {
    Nanos now = 0;
    NodeId leader;                            // of group 0, another node; 0: nobody known
    const replica::NodeList* list = nullptr;  // that is committed, as far as is known here
  };
  // What the leader is to hear now; empty: nothing.
  [[nodiscard]] std::vector<std::byte> next_update(const View& view);
  // It has not left: to be asked for again.
  void on_send_failed() { next_update_ = 0; }

  // --- at the leader ---
  void on_report(NodeId from, ByteView payload);
  struct Rejected {
    NodeId node;
    std::string why;
  };
  // Puts everybody where he lives. `here`: whether the node runs, and is linked.
  [[nodiscard]] std::vector<Rejected> settle(replica::NodeList& nodes, FeatureLevel level,
                                             const std::function<bool(NodeId)>& here) const;

 private:
  [[nodiscard]] const replica::NodeRecord* find(NodeId node) const;

  replica::NodeRecord own_;
  std::vector<replica::NodeRecord> reported_;  // by others
  NodeId reported_to_;
  Nanos next_update_ = 0;
};

}  // namespace esc::broker
