// Passes the latency budgets of the node and its topics to the flight recorder when they change.
//
// Threading: the broker's core. Only core 0 publishes.
#pragma once

#include <map>
#include <string>

#include "esc/broker/core_context.h"

namespace esc::broker {

class BudgetPublisher {
 public:
  explicit BudgetPublisher(CoreContext& context) : context_(context) {}

  // Call this after a catalog change. `topic` is empty if the change concerns no topic.
  void update(const std::string& topic);
  // Call this after the whole catalog was replaced.
  void update_all();

 private:
  // Returns true if the limit has changed.
  bool store(const std::string& topic, Nanos limit);
  void publish();

  CoreContext& context_;
  std::map<std::string, Nanos> limits_;  // the node's budget has an empty name
};

}  // namespace esc::broker
