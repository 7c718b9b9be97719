# Alerting rules for Prometheus (rule_files). See "Alerts" in docs/reference/metrics.md for how to respond to each.
# One Prometheus server can monitor several clusters. The labels of an alert identify the cluster.
# Adjust the thresholds for produce latency, consumer lag, mirror lag and open transactions to your workload.
groups:
  - name: escd
    rules:
      - alert: EscdNodeGone
        expr: up{job="escd"} == 0
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} is down or cannot be scraped"}
      - alert: EscdNotReady
        expr: esc_ready == 0
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} is running but is not ready to serve clients"}
      - alert: EscdNoLeader
        expr: sum by (job, cluster, raft_group) (esc_raft_leader) != 1
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "Raft group {{ $labels.raft_group }} of {{ $labels.cluster }} has no leader, so its partitions accept no writes"}
      - alert: EscdNodeBehind
        expr: max by (job, cluster, member) (esc_raft_behind_seconds) > 30
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "Node {{ $labels.member }} of {{ $labels.cluster }} has over 30 seconds of replication lag; another failure may make the cluster unavailable"}
      - alert: EscdLeadersChange
        expr: max by (job, cluster, raft_group) (changes(esc_raft_term[10m])) > 3
        labels: {severity: warning}
        annotations: {summary: "Raft group {{ $labels.raft_group }} of {{ $labels.cluster }} had more than 3 elections in 10 minutes"}
      - alert: EscdFollowerShortOfMemory
        expr: rate(esc_appends_dropped_total[5m]) > 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} is dropping replication messages for lack of memory"}
      - alert: EscdDiskFull
        expr: max by (job, cluster, instance) (esc_disk_full) == 1
        labels: {severity: critical}
        annotations: {summary: "The disk of {{ $labels.instance }} is full, so the node cannot store records"}
      - alert: EscdDiskNearlyFull
        expr: esc_disk_free_bytes / esc_disk_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.directory }} of {{ $labels.instance }} has less than 10% free space"}
      - alert: EscdInodesNearlyExhausted
        expr: esc_disk_free_inodes / esc_disk_inodes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.directory }} of {{ $labels.instance }} has few free inodes"}
      - alert: EscdLimitNear
        expr: esc_limit_used / esc_limit_maximum >= 0.8
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The limit {{ $labels.limit }} of {{ $labels.instance }} is at least 80% used"}
      - alert: EscdLimitRejects
        expr: increase(esc_limit_rejections_total[5m]) > 0
        labels: {severity: warning}
        annotations: {summary: "The limit {{ $labels.limit }} of {{ $labels.instance }} rejects clients"}
      - alert: EscdDiskHangs
        expr: max by (job, cluster, instance) (esc_disk_hangs) == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "WAL writes on {{ $labels.instance }} are stalled"}
      - alert: EscdClockDiffers
        expr: max by (job, cluster, instance) (increase(esc_clock_differences_total[1h])) > 0
        labels: {severity: warning}
        annotations: {summary: "The clock of {{ $labels.instance }} has jumped or differs from the clocks of the other nodes"}
      - alert: EscdDataDamaged
        expr: increase(esc_damage_found_total[1h]) > 0 or esc_put_aside_directories > 0
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has found corrupt data"}
      - alert: EscdCertificateEnds
        expr: esc_certificate_end_seconds > 0 and esc_certificate_end_seconds - time() < 5184000
        labels: {severity: warning}
        annotations: {summary: "A TLS certificate of {{ $labels.instance }} expires in less than 60 days"}
      - alert: EscdCertificateEndsNow
        expr: esc_certificate_end_seconds > 0 and esc_certificate_end_seconds - time() < 604800
        labels: {severity: critical}
        annotations: {summary: "A TLS certificate of {{ $labels.instance }} expires in less than 7 days"}
      - alert: EscdProducersRefused
        expr: sum by (job, cluster) (rate(esc_produce_errors_total[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Produce requests to {{ $labels.cluster }} are failing"}
      - alert: EscdSlowAcknowledgements
        expr: histogram_quantile(0.99, sum by (job, cluster, le) (rate(esc_produce_latency_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The p99 produce latency of {{ $labels.cluster }} is over 100 ms"}
      - alert: EscdNodeOverLatencyBudget
        expr: esc_latency_budget_requests_over{topic="",window="1h"} / esc_latency_budget_requests > 0.01
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $value | humanizePercentage }} of the last hour's produce requests exceeded the p99 budget of {{ $labels.instance }}"}
      - alert: EscdTopicOverLatencyBudget
        expr: sum by (job, cluster, topic) (esc_latency_budget_requests_over{topic!="",window="1h"}) / sum by (job, cluster, topic) (esc_latency_budget_requests{window="1h"}) > 0.01
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $value | humanizePercentage }} of the last hour's produce requests exceeded the p99 budget of topic {{ $labels.topic }} in {{ $labels.cluster }}"}
      - alert: EscdConsumersBehind
        expr: max by (job, cluster, group) (esc_consumer_group_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Consumer group {{ $labels.group }} of {{ $labels.cluster }} has over 5 minutes of consumer lag"}
      - alert: EscdLagSeriesTruncated
        expr: sum by (job, cluster) (esc_consumer_group_lag_left_out) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $value }} consumer group partitions of {{ $labels.cluster }} have no lag series, so their lag raises no alert"}
      - alert: EscdTransactionOpen
        expr: max by (job, cluster) (esc_transaction_oldest_open_seconds) > 300
        labels: {severity: warning}
        annotations: {summary: "A transaction in {{ $labels.cluster }} has been open for over 5 minutes and blocks read_committed consumers"}
      - alert: EscdMirrorBehind
        expr: max by (job, cluster, mirror) (esc_mirror_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Mirror {{ $labels.mirror }} of {{ $labels.cluster }} is over 5 minutes behind its source; run esctl mirror status"}
      - alert: EscdMirrorStopped
        expr: sum by (job, cluster, mirror) (esc_mirror_stopped_partitions) > 0
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "Mirror {{ $labels.mirror }} of {{ $labels.cluster }} has stopped copying {{ $value }} partitions; esctl mirror status shows the remedy"}
      - alert: EscdMirrorSourceUnreachable
        expr: esc_mirror_source_reachable == 0
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} cannot reach the source of mirror {{ $labels.mirror }}; check the source, the network and the credentials"}
      - alert: EscdMirrorRoundOld
        expr: time() - max by (job, cluster, mirror) (esc_mirror_last_round_seconds) > 300
        for: 10m
        labels: {severity: warning}
        annotations: {summary: "Mirror {{ $labels.mirror }} of {{ $labels.cluster }} has not finished a round for at least 10 minutes, so its committed offsets are old; run esctl mirror status"}
      - alert: EscdMirrorNotCopied
        expr: max by (job, cluster, mirror) (esc_mirror_not_copied) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Mirror {{ $labels.mirror }} of {{ $labels.cluster }} cannot copy {{ $value }} topics or consumer groups; esctl mirror status shows the remedy"}
      - alert: EscdMirrorSecurityNotCopied
        expr: max by (job, cluster, mirror) (esc_mirror_security_problems) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Mirror {{ $labels.mirror }} of {{ $labels.cluster }} cannot copy some ACLs, quotas or users; esctl mirror status lists them"}
      - alert: EscdMirrorSourceWritten
        expr: max by (job, cluster, mirror) (esc_mirror_written_topics) > 0
        labels: {severity: critical}
        annotations: {summary: "The source of mirror {{ $labels.mirror }} of {{ $labels.cluster }} has new records in {{ $value }} promoted topics; move the applications that still write there"}
      - alert: EscdMirrorMissedOffsets
        expr: sum by (job, cluster, mirror) (esc_mirror_missed_offsets) > (sum by (job, cluster, mirror) (esc_mirror_missed_offsets offset 1h) or 0 * sum by (job, cluster, mirror) (esc_mirror_missed_offsets))
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The source of mirror {{ $labels.mirror }} of {{ $labels.cluster }} has deleted records before they were copied; raise its retention"}
      - alert: EscdCleanupPaused
        expr: esc_cleanup_paused > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} cannot reach a controller, so it pauses retention and compaction; run esctl cluster status"}
      - alert: EscdHostTuningDrift
        expr: esc_host_tuning_drift > 0
        for: 15m
        labels: {severity: warning}
        annotations: {summary: "{{ $value }} host settings of {{ $labels.instance }} differ from the tuning plan; run escd tune status"}
      - alert: EscdFewDescriptors
        expr: process_open_fds{job="escd"} / process_max_fds{job="escd"} > 0.8
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} uses over 80% of its file descriptors"}
      - alert: EscdClientSpins
        expr: rate(esc_protocol_errors_total[5m]) > 1 or rate(esc_connections_refused_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} repeatedly rejects connections or invalid requests"}
