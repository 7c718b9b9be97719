#include "esc/broker/metrics.h"

#include "esc/peer/lane_setup.h"

namespace esc::broker {

BrokerMetrics::BrokerMetrics(obs::Scope& scope)
    : requests(scope.counter("esc_requests_total", "Requests of Kafka clients received.")),
      produced_batches(
          scope.counter("esc_produced_batches_total", "Record batches appended by leaders here.")),
      produced_records(scope.counter("esc_produced_records_total", "Records appended by leaders here.")),
      produced_bytes(
          scope.counter("esc_produced_bytes_total", "Bytes of appended record batches, as they arrived.")),
      produce_errors(scope.counter("esc_produce_errors_total",
                                   "Produce requests answered with an error, by partition.")),
      produce_duplicates(scope.counter(
          "esc_produce_duplicates_total",
          "Batches that idempotent producers sent again, answered with where the first ones are.")),
      dedup_hits(
          scope.counter("esc_dedup_hits_total", "Records dropped because their event id was seen before.")),
      dedup_misses(scope.counter("esc_dedup_misses_total",
                                 "Records appended with an event id that was not seen before.")),
      fetched_bytes(scope.counter("esc_fetched_bytes_total", "Bytes of record batches sent to consumers.")),
      protocol_errors(scope.counter("esc_protocol_errors_total", "Requests that could not be understood.")),
      evictions(
          scope.counter("esc_evictions_total",
                        "Clients closed because they held memory without progress while others waited.")),
      connections_idle(scope.counter("esc_connections_idle_total",
                                     "Clients closed after tuning.limits.connection_idle_ms of silence.")),
      logins(scope.counter("esc_logins_total", "Logins of Kafka clients that succeeded.")),
      login_failures(scope.counter("esc_login_failures_total", "Logins of Kafka clients that were refused.")),
      refusals(scope.counter("esc_refusals_total",
                             "Times that a Kafka client lacked a right; refused unless kafka.rights only "
                             "observes.")),
      audit_dropped(scope.counter("esc_audit_dropped_total",
                                  "Lines of the audit that were left out, as there were too many.")),
      audit_missing(scope.counter("esc_audit_missing_total",
                                  "Lines of the audit that are in the log only, as the topic took none.")),
      memory_stalls(scope.counter("esc_memory_stalls_total",
                                  "Times that a client waited for request or response memory.")),
      connections_refused(scope.counter("esc_connections_refused_total",
                                        "Connections closed at once, over tuning.limits.connections_max.")),
      connections_throttled(scope.counter("esc_connections_throttled_total",
                                          "Connections refused by the quota of their address.")),
      lane_open_links(peer::LaneMetrics(scope).open),
      connections(scope.gauge("esc_connections", "Open client connections.")),
      produce_latency(scope.histogram("esc_produce_latency_seconds",
                                      "Produce request, from its last byte to its answer.",
                                      obs::Unit::nanoseconds_as_seconds)),
      throttle(scope.histogram("esc_throttle_seconds",
                               "How long Kafka clients had to wait after an answer, by their quotas.",
                               obs::Unit::nanoseconds_as_seconds)) {}

}  // namespace esc::broker
