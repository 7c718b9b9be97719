#include "esc/shard/node_control.h"

#include <unistd.h>

namespace esc::shard {

void NodeControl::wake_main() const {
  if (main_wake_fd < 0) return;
  const std::uint64_t one = 1;
  [[maybe_unused]] const auto written = ::write(main_wake_fd, &one, sizeof one);
}

bool NodeControl::release_recovered(std::uint32_t cores) {
  if (all_recovered.load(std::memory_order_relaxed) ||
      shards_recovered.load(std::memory_order_acquire) < cores)
    return false;
  all_recovered.store(true, std::memory_order_release);  // pairs with the shards' acquire load
  return true;
}

void NodeControl::fail(const std::string& what) {
  {
    const std::lock_guard lock(mutex_);
    if (failure_.empty()) failure_ = what;
  }
  failed.store(true, std::memory_order_release);  // pairs with the main thread's acquire load
  wake_main();
}

std::string NodeControl::failure() {
  const std::lock_guard lock(mutex_);
  return failure_;
}

void NodeControl::restart(const std::string& why) {
  restarts.store(true, std::memory_order_relaxed);  // published by fail()
  fail(why);
}

void NodeControl::restart_with(catalog::RaftGroupCount count, const std::string& why) {
  {
    const std::lock_guard lock(mutex_);
    restart_count_ = count;
  }
  restart(why);
}

Status NodeControl::prepare_restart() {
  const std::lock_guard lock(mutex_);
  return restart_count_ ? save_group_count(*restart_count_) : Status();
}

}  // namespace esc::shard
