// Describes one core and its replicas for the node report. It passes this part of the report to the
// ReportExchange once a second, and whenever a replica opens, its fence changes or the state of a leader
// changes.
//
// Threading: one core. Memory: a heap object per call. A single node makes no calls and allocates nothing.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "esc/broker/core_context.h"
#include "esc/catalog/node_report.h"
#include "replica_watch.h"
#include "report_exchange.h"

namespace esc::broker {

// Adds up the stored bytes of a replica in steps, so that many partitions do not stall the core.
class StoredBytes {
 public:
  static constexpr std::size_t kPartitionsPerStep = 256;

  void step(const replica::RaftGroup& group);
  // Returns the last complete sum.
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }

 private:
  std::size_t next_ = 0;
  std::size_t partitions_ = 0;  // at the last step
  std::uint64_t sum_ = 0;
  std::uint64_t bytes_ = 0;
};

class CoreReporter {
 public:
  CoreReporter(CoreContext& context, const ReplicaWatch& watch) : context_(context), watch_(watch) {}

  // Makes the next do_work() look for changes.
  void hurry() { next_look_ = 0; }
  void fence_changed() {
    fence_changed_ = true;
    hurry();
  }
  void do_work(Nanos now);

 private:
  void measure_load(Nanos now);
  void pass_on(CoreReportCall::Urgency urgency);
  [[nodiscard]] catalog::LedGroup describe_led(const replica::RaftGroup& group) const;

  CoreContext& context_;
  const ReplicaWatch& watch_;
  std::map<RaftGroupId, StoredBytes> stored_;
  std::vector<catalog::LedGroup> led_;  // as last passed on
  std::size_t replicas_ = 0;            // likewise
  bool fence_changed_ = false;
  Nanos next_look_ = 0;
  Nanos measured_at_ = 0;
  Nanos worked_ = 0;  // the CPU time without idle spinning, at `measured_at_`
  std::uint8_t load_percent_ = 0;
};

}  // namespace esc::broker
