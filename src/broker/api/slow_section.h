// The section of NodeStatus that has the flight recorder's report.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "../core/access.h"
#include "esc/flight/report.h"
#include "esc/wire/api/node_status.h"

namespace esc::broker {

class SlowSection {
 public:
  // Copies the query, so that the request's memory can be released.
  explicit SlowSection(const wire::SlowQuery& query);

  // Returns false if the query is rejected. Otherwise collect() must follow.
  [[nodiscard]] bool admit(CoreContext& context, const Request& request);
  // Reads the report on another thread, and then calls `done` on this core. `done` must own this object.
  void collect(CoreContext& context, std::function<void()> done);
  // Authorizes the topics, and makes the response point into this object. Call it only once.
  void describe(CoreContext& context, const Request& request, wire::NodeStatusResponse& response);

 private:
  // Returns the topic's position in `topic_names_`, or -1 if the topic is hidden or deleted.
  std::int32_t index_of(flight::TopicHash topic, const ClusterView& cluster, const Access& access);
  void reserve_arrays();

  std::string topic_;
  flight::Query query_;
  wire::ErrorCode error_ = wire::ErrorCode::none;
  flight::Report report_;
  std::map<flight::TopicHash, std::int32_t> known_topics_;

  // The arrays of the response. Each timeline has a slice of the last three.
  std::vector<wire::SlowCause> causes_;
  std::vector<wire::SlowTimeline> timelines_;
  std::vector<wire::String> topic_names_;
  std::vector<std::int32_t> topic_indexes_;
  std::vector<wire::SlowTimeline::Span> spans_;
  std::vector<wire::SlowTimeline::Overlap> events_;
};

}  // namespace esc::broker
