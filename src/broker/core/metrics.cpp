#include "esc/broker/metrics.h"

#include "esc/peer/datagram_setup.h"

namespace esc::broker {

BrokerMetrics::BrokerMetrics(obs::Scope& scope)
    : requests(scope.counter("esc_requests_total", "Requests received from Kafka clients.")),
      produced_batches(
          scope.counter("esc_produced_batches_total", "Record batches that this node appended as leader.")),
      produced_records(
          scope.counter("esc_produced_records_total", "Records that this node appended as leader.")),
      produced_bytes(
          scope.counter("esc_produced_bytes_total", "Bytes of appended record batches, as received.")),
      produce_errors(scope.counter("esc_produce_errors_total",
                                   "Errors in produce responses, counted once per partition.")),
      produce_duplicates(scope.counter(
          "esc_produce_duplicates_total",
          "Duplicate batches from idempotent producers, acknowledged with the original offsets.")),
      dedup_hits(
          scope.counter("esc_dedup_hits_total", "Records dropped because their event id was seen before.")),
      dedup_misses(scope.counter("esc_dedup_misses_total",
                                 "Records appended with an event id that was not seen before.")),
      fetched_bytes(scope.counter("esc_fetched_bytes_total", "Bytes of record batches sent to consumers.")),
      follower_fetched_bytes(
          scope.counter("esc_follower_fetched_bytes_total",
                        "Bytes of record batches that this node sent to consumers as a follower.")),
      fetch_inspections(scope.counter("esc_fetch_inspections_total",
                                      "Times that a fetch checked a partition for new records.")),
      protocol_errors(scope.counter("esc_protocol_errors_total",
                                    "Malformed or unsupported requests that closed their connection.")),
      evictions(scope.counter(
          "esc_evictions_total",
          "Stalled connections closed because they held memory that other clients were waiting for.")),
      connections_idle(
          scope.counter("esc_connections_idle_total",
                        "Connections closed after being idle for tuning.limits.connection_idle_ms.")),
      authentications_succeeded(
          scope.counter("esc_logins_total", "Successful authentications of Kafka clients.")),
      authentication_failures(
          scope.counter("esc_login_failures_total", "Failed authentications of Kafka clients.")),
      denials(scope.counter(
          "esc_refusals_total",
          "Operations that ACLs denied, or would have denied while kafka.authorization is observe.")),
      audit_dropped(scope.counter("esc_audit_dropped_total", "Audit records dropped by the rate limit.")),
      audit_missing(scope.counter("esc_audit_missing_total",
                                  "Audit records written only to the server log because the audit topic did "
                                  "not accept them in time.")),
      memory_stalls(scope.counter("esc_memory_stalls_total",
                                  "Times that a client waited for request or response memory.")),
      connections_rejected(
          scope.counter("esc_connections_refused_total",
                        "Connections rejected because tuning.limits.connections_max was reached.")),
      connections_throttled(scope.counter("esc_connections_throttled_total",
                                          "Connections rejected by the quota of their IP address.")),
      connections_moved(scope.counter("esc_connections_moved_total",
                                      "Client connections that moved to this core from another core.")),
      node_link_messages(scope.counter("esc_node_link_messages_total", "Messages sent on node links.")),
      node_links(scope.gauge("esc_node_links", "Node links that are up.")),
      node_reports(scope.gauge("esc_node_reports", "Other nodes from which this node has a current report.")),
      cleanup_paused(
          scope.gauge("esc_cleanup_paused",
                      "1 while retention and compaction pause because the node cannot reach a controller.")),
      load_percent(scope.gauge("esc_core_load_percent",
                               "CPU time of the core in the last second, without idle spinning.")),
      datagram_open_links(peer::DatagramMetrics(scope).open),
      connections(scope.gauge("esc_connections", "Open client connections.")),
      produce_latency(scope.histogram("esc_produce_latency_seconds",
                                      "Produce latency, from the last byte of the request to the response.",
                                      obs::Unit::nanoseconds_as_seconds)),
      throttle(scope.histogram("esc_throttle_seconds", "Time for which quotas throttled Kafka clients.",
                               obs::Unit::nanoseconds_as_seconds)) {}

}  // namespace esc::broker
