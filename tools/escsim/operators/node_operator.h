// A simulated operator that decommissions nodes and adds them back while faults occur. A removed node keeps
// running and rejoins with its old data. At the end, all nodes are members again.
#pragma once

#include <set>

#include "clients/client.h"
#include "esc/wire/api/alter_nodes.h"

namespace esc::escsim {

inline constexpr std::int16_t kAlterNodesVersion = 0;

// Sends the request that adds or removes the node.
void call_alter_nodes(KafkaLink& link, std::int8_t action, std::uint32_t node, Nanos timeout,
                      KafkaLink::ResponseHandler on_response);

class NodeOperator final : public Client {
 public:
  using Client::Client;
  [[nodiscard]] bool quiet() const override { return !asking_ && (!stopping() || touched_.empty()); }

 private:
  Nanos work(Nanos now) override;
  void ask(std::int8_t action, std::uint32_t node);
  void answered(std::int8_t action, std::uint32_t node, wire::ErrorCode code);

  bool asking_ = false;
  Nanos next_ = 0;
  std::set<std::uint32_t> out_;       // to be added again: of three nodes one at a time, of five two
  std::set<std::uint32_t> touched_;   // perhaps out
  std::set<std::uint32_t> doubtful_;  // the answer to a removal is not there: it may come true at any time
  std::uint64_t committed_ = 0;       // of group 0, when the last question was asked
  bool known_ = false;                // of the removal that is asked for: none before is doubtful
};

}  // namespace esc::escsim
