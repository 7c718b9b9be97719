// Keeps the node's saved catalog::Layout up to date, once Raft group 0 has been moved. The node can then find
// the others at its next start, even if cluster.nodes is outdated.
//
// Threading: core 0. While busy() is true, the file thread uses `saving_` and `result_`.
#pragma once

#include <string>

#include "esc/catalog/layout.h"
#include "esc/shard/node.h"

namespace esc::shard {

class LayoutFile : private broker::SideCall {
 public:
  LayoutFile(Node& node, Shard& shard, obs::LogSource log);

  // Reads the file and passes it to the broker. The call blocks.
  void restore();
  void do_work(Nanos now);
  [[nodiscard]] bool busy() const { return busy_; }

 private:
  void on_saved();

  Node& node_;
  Shard& shard_;
  obs::LogSource log_;
  const std::string path_;
  catalog::Layout saved_;
  Index compared_;  // the catalog index at which `saved_` was last found to be up to date
  Nanos retry_at_ = 0;
  obs::LogLimiter limiter_{.burst = 1, .interval = 60 * kSecond};
  bool busy_ = false;
  catalog::Layout saving_;
  Status result_;
};

}  // namespace esc::shard
