// The request and connection metrics of one core. GroupMetrics exports the statistics of Raft groups and
// consumer groups.
#pragma once

#include "esc/obs/metrics.h"

namespace esc::broker {

struct BrokerMetrics {
  explicit BrokerMetrics(obs::Scope& scope);
  obs::Counter& requests;
  obs::Counter& produced_batches;
  obs::Counter& produced_records;
  obs::Counter& produced_bytes;
  obs::Counter& produce_errors;
  obs::Counter& produce_duplicates;
  obs::Counter& dedup_hits;
  obs::Counter& dedup_misses;
  obs::Counter& fetched_bytes;
  obs::Counter& follower_fetched_bytes;
  obs::Counter& fetch_inspections;
  obs::Counter& protocol_errors;
  obs::Counter& evictions;
  obs::Counter& connections_idle;
  obs::Counter& authentications_succeeded;
  obs::Counter& authentication_failures;
  obs::Counter& denials;
  obs::Counter& audit_dropped;
  obs::Counter& audit_missing;
  obs::Counter& memory_stalls;
  obs::Counter& connections_rejected;
  obs::Counter& connections_throttled;
  obs::Counter& connections_moved;
  obs::Counter& node_link_messages;
  obs::Gauge& node_links;
  obs::Gauge& node_reports;
  obs::Gauge& cleanup_paused;
  obs::Gauge& load_percent;
  const obs::Gauge& datagram_open_links;  // updated by this core's peer links
  obs::Gauge& connections;
  obs::Histogram& produce_latency;
  obs::Histogram& throttle;
};

}  // namespace esc::broker
