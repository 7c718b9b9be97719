# Alarms for Prometheus (rule_files). What to do about each is in docs/METRICS.md, "At 3 a.m.".
# Several clusters may be watched by one Prometheus: each alarm is about one of them, which its labels name.
# Limits of your own: how long acknowledgements may take, how far consumers may be behind, how long transactions may be open.
groups:
  - name: escd
    rules:
      - alert: EscdNodeGone
        expr: up{job="escd"} == 0
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} does not answer"}
      - alert: EscdNotReady
        expr: esc_ready == 0
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} runs and serves nobody"}
      - alert: EscdNoLeader
        expr: sum by (job, cluster, raft_group) (esc_raft_leader) != 1
        for: 30s
        labels: {severity: critical}
        annotations: {summary: "Raft group {{ $labels.raft_group }} of {{ $labels.cluster }} has no leader: its partitions take no events"}
      - alert: EscdNodeBehind
        expr: max by (job, cluster, member) (esc_raft_behind_seconds) > 30
        for: 2m
        labels: {severity: critical}
        annotations: {summary: "Node {{ $labels.member }} of {{ $labels.cluster }} does not keep up: the next failure may stop the cluster"}
      - alert: EscdLeadersChange
        expr: max by (job, cluster, raft_group) (changes(esc_raft_term[10m])) > 3
        labels: {severity: warning}
        annotations: {summary: "Raft group {{ $labels.raft_group }} of {{ $labels.cluster }} elects again and again"}
      - alert: EscdFollowerShortOfMemory
        expr: rate(esc_appends_dropped_total[5m]) > 1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} has too little memory for what its leader sends"}
      - alert: EscdDiskFull
        expr: max by (job, cluster, instance) (esc_disk_full) == 1
        labels: {severity: critical}
        annotations: {summary: "The disk of {{ $labels.instance }} is full: it stores no more events"}
      - alert: EscdDiskNearlyFull
        expr: esc_disk_free_bytes / esc_disk_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.directory }} of {{ $labels.instance }} is nearly full"}
      - alert: EscdInodesNearlyExhausted
        expr: esc_disk_free_inodes / esc_disk_inodes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.directory }} of {{ $labels.instance }} has few free inodes"}
      - alert: EscdLimitNear
        expr: esc_limit_used / esc_limit_maximum >= 0.8
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "The limit {{ $labels.limit }} of {{ $labels.instance }} is at least 80 % used"}
      - alert: EscdLimitRejects
        expr: increase(esc_limit_rejections_total[5m]) > 0
        labels: {severity: warning}
        annotations: {summary: "The limit {{ $labels.limit }} of {{ $labels.instance }} rejects clients"}
      - alert: EscdDiskHangs
        expr: max by (job, cluster, instance) (esc_disk_hangs) == 1
        for: 1m
        labels: {severity: critical}
        annotations: {summary: "The disk of {{ $labels.instance }} takes no writes"}
      - alert: EscdClockDiffers
        expr: max by (job, cluster, instance) (increase(esc_clock_differences_total[1h])) > 0
        labels: {severity: warning}
        annotations: {summary: "The clock of {{ $labels.instance }} is not where the others' are"}
      - alert: EscdDataDamaged
        expr: increase(esc_damage_found_total[1h]) > 0 or esc_put_aside_directories > 0
        labels: {severity: critical}
        annotations: {summary: "{{ $labels.instance }} has found damaged data"}
      - alert: EscdCertificateEnds
        expr: esc_certificate_end_seconds > 0 and esc_certificate_end_seconds - time() < 5184000
        labels: {severity: warning}
        annotations: {summary: "Clients with TLS will refuse {{ $labels.instance }} in less than 60 days"}
      - alert: EscdCertificateEndsNow
        expr: esc_certificate_end_seconds > 0 and esc_certificate_end_seconds - time() < 604800
        labels: {severity: critical}
        annotations: {summary: "Clients with TLS will refuse {{ $labels.instance }} in less than 7 days"}
      - alert: EscdProducersRefused
        expr: sum by (job, cluster) (rate(esc_produce_errors_total[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Producers of {{ $labels.cluster }} are refused"}
      - alert: EscdSlowAcknowledgements
        expr: histogram_quantile(0.99, sum by (job, cluster, le) (rate(esc_produce_latency_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "One acknowledgement in a hundred of {{ $labels.cluster }} takes over 100 ms"}
      - alert: EscdConsumersBehind
        expr: max by (job, cluster, group) (esc_consumer_group_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Consumer group {{ $labels.group }} of {{ $labels.cluster }} is five minutes behind"}
      - alert: EscdLagSeriesTruncated
        expr: sum by (job, cluster) (esc_consumer_group_lag_left_out) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "{{ $value }} consumer group partitions of {{ $labels.cluster }} have no lag series, so their lag raises no alert"}
      - alert: EscdTransactionOpen
        expr: max by (job, cluster) (esc_transaction_oldest_open_seconds) > 300
        labels: {severity: warning}
        annotations: {summary: "A transaction in {{ $labels.cluster }} has been open for five minutes: consumers that read what is committed wait"}
      - alert: EscdDedupWindowTooSmall
        expr: increase(esc_dedup_evicted_ids_total[1h]) > 0
        labels: {severity: warning}
        annotations: {summary: "Event ids are forgotten before their time: duplicates of them would be stored"}
      - alert: EscdFewDescriptors
        expr: process_open_fds{job="escd"} / process_max_fds{job="escd"} > 0.8
        labels: {severity: warning}
        annotations: {summary: "{{ $labels.instance }} runs out of descriptors"}
      - alert: EscdClientSpins
        expr: rate(esc_protocol_errors_total[5m]) > 1 or rate(esc_connections_refused_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "A client of {{ $labels.instance }} is refused again and again"}
