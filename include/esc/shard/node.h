// Composes the data cores of a node. escd, the simulator and the tests differ only in the event loops and
// files that they pass in, and in the threads that run the shards.
//
// Threading: the main thread. All cores are added before any shard takes a step.
#pragma once

#include <memory>
#include <vector>

#include "esc/io/loop_waker.h"
#include "esc/shard/shard.h"

namespace esc::shard {

class Node {
 public:
  // `control` and `files` outlive the node. `mesh_capacity` is the length of each queue between two cores.
  Node(NodeControl& control, io::Files& files, std::uint32_t cores, std::uint32_t mesh_capacity)
      : control_(control), files_(files), mesh_(cores, mesh_capacity, waker_) {}

  // Adds the cores in the order of their ids. `loop` outlives the node.
  Shard& add_core(const ShardOptions& options, io::Loop& loop, obs::LogSource log, obs::Scope& metrics) {
    waker_.add(loop);
    return *shards_.emplace_back(std::make_unique<Shard>(options, loop, *this, log, metrics));
  }
  // Lets the shards proceed if all of them have recovered.
  void release_recovered() {
    if (control_.release_recovered(mesh_.cores())) waker_.wake_all();
  }
  // Begins a graceful shutdown.
  void stop() {
    control_.stop.store(true, std::memory_order_release);  // pairs with the shards' acquire load
    waker_.wake_all();
  }

  [[nodiscard]] const std::vector<std::unique_ptr<Shard>>& shards() const { return shards_; }
  [[nodiscard]] NodeControl& control() { return control_; }
  [[nodiscard]] io::Files& files() { return files_; }
  [[nodiscard]] Mesh& mesh() { return mesh_; }

 private:
  NodeControl& control_;
  io::Files& files_;
  io::LoopWaker waker_;
  Mesh mesh_;
  std::vector<std::unique_ptr<Shard>> shards_;
};

}  // namespace esc::shard
