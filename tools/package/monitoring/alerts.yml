# Alerting rules for Prometheus (rule_files). The description of each alert says how to respond.
# The package installs the pages under docs/ in /usr/share/doc/escd.
# One Prometheus server can monitor several clusters. The labels of an alert identify the cluster.
# Adjust the thresholds for produce latency, consumer lag, mirror lag and open transactions to your workload.
groups:
  - name: escd
    rules:
      - alert: EscdNodeGone
        expr: up{job="escd"} == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is down or cannot be scraped"
          description: "Check that the process is running, and read its server log with journalctl -u escd."
      - alert: EscdNotReady
        expr: esc_ready == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} is running but is not ready to serve clients"
          description: "Run esctl cluster status and read the server log. Common causes are a firewall, a mismatched cluster secret and an unfinished upgrade."
      - alert: EscdNoLeader
        expr: sum by (job, cluster, raft_group) (esc_raft_leader) != 1
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Raft group {{ $labels.raft_group }} of {{ $labels.cluster }} has no leader, so its partitions accept no writes"
          description: "Run esctl cluster status to see which nodes are missing from the majority, and restore them."
      - alert: EscdNodeBehind
        expr: max by (job, cluster, member) (esc_raft_behind_seconds) > 30
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.member }} of {{ $labels.cluster }} has over 30 seconds of replication lag; another failure may make the cluster unavailable"
          description: "The node's partitions are under-replicated, so do not stop another node. Run esctl cluster status to see whether the cause is the disk, the network or overload."
      - alert: EscdLeadersChange
        expr: max by (job, cluster, raft_group) (changes(esc_raft_term[10m])) > 3
        labels: {severity: warning}
        annotations:
          summary: "Raft group {{ $labels.raft_group }} of {{ $labels.cluster }} had more than 3 elections in 10 minutes"
          description: "Look for an overloaded CPU, disk stalls or hypervisor pauses."
      - alert: EscdFollowerShortOfMemory
        expr: rate(esc_appends_dropped_total[5m]) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is dropping replication messages for lack of memory"
          description: "Raise tuning.memory.frame_arena_bytes, and check whether the node's disk is slow. The leader resends each dropped message after 100 ms or more."
      - alert: EscdDiskFull
        expr: max by (job, cluster, instance) (esc_disk_full) == 1
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} is full, so the node cannot store records"
          description: "Free disk space or reduce retention."
      - alert: EscdDiskNearlyFull
        expr: esc_disk_free_bytes / esc_disk_bytes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.directory }} of {{ $labels.instance }} has less than 10% free space"
          description: "Run esctl cluster disk to estimate when the disk will be full. Add space or reduce retention."
      - alert: EscdInodesNearlyExhausted
        expr: esc_disk_free_inodes / esc_disk_inodes < 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.directory }} of {{ $labels.instance }} has few free inodes"
          description: "Check the file system with df -i. Delete topics with many partitions, or move the data to a file system with more inodes."
      - alert: EscdLimitNear
        expr: esc_limit_used / esc_limit_maximum >= 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The limit {{ $labels.limit }} of {{ $labels.instance }} is at least 80% used"
          description: "Run esctl cluster status, then reduce the usage or raise the limit. See limit_near in docs/reference/log-messages.md."
      - alert: EscdLimitRejects
        expr: increase(esc_limit_rejections_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The limit {{ $labels.limit }} of {{ $labels.instance }} rejects clients"
          description: "Find limit_rejected in the server log, then reduce the usage or raise the limit. See docs/reference/limits.md."
      - alert: EscdDiskHangs
        expr: max by (job, cluster, instance) (esc_disk_hangs) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "WAL writes on {{ $labels.instance }} are stalled"
          description: "Check dmesg, the SMART data and other load on the disk. Replace a failing disk."
      - alert: EscdClockDiffers
        expr: max by (job, cluster, instance) (increase(esc_clock_differences_total[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} has jumped or differs from the clocks of the other nodes"
          description: "Check time synchronization on that node with chronyc tracking."
      - alert: EscdDataDamaged
        expr: increase(esc_damage_found_total[1h]) > 0 or esc_put_aside_directories > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has found corrupt data"
          description: "Check dmesg and the SMART data. Do not stop another node until esctl cluster status reports a healthy cluster. See group_damage_found in docs/reference/log-messages.md."
      - alert: EscdCertificateEnds
        expr: esc_certificate_end_seconds > 0 and esc_certificate_end_seconds - time() < 5184000
        labels: {severity: warning}
        annotations:
          summary: "A TLS certificate of {{ $labels.instance }} expires in less than 60 days"
          description: "Renew the certificate. See certificate_ends in docs/reference/log-messages.md."
      - alert: EscdCertificateEndsNow
        expr: esc_certificate_end_seconds > 0 and esc_certificate_end_seconds - time() < 604800
        labels: {severity: critical}
        annotations:
          summary: "A TLS certificate of {{ $labels.instance }} expires in less than 7 days"
          description: "Renew the certificate now, because TLS clients cannot connect after it expires. See certificate_ends in docs/reference/log-messages.md."
      - alert: EscdProducersRefused
        expr: sum by (job, cluster) (rate(esc_produce_errors_total[5m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Produce requests to {{ $labels.cluster }} are failing"
          description: "Find the error in the producers' logs, and look it up in docs/reference/kafka-api.md. A few errors are normal at each leader change."
      - alert: EscdSlowAcknowledgements
        expr: histogram_quantile(0.99, sum by (job, cluster, le) (rate(esc_produce_latency_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The p99 produce latency of {{ $labels.cluster }} is over 100 ms"
          description: "Run esctl cluster slow --since 1h. Compare esc_log_write_seconds between nodes to find a slow disk."
      - alert: EscdNodeOverLatencyBudget
        expr: esc_latency_budget_requests_over{topic="",window="1h"} / esc_latency_budget_requests > 0.01
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the last hour's produce requests exceeded the p99 budget of {{ $labels.instance }}"
          description: "Run esctl cluster slow --since 1h. The alert can last for an hour after the cause has ended."
      - alert: EscdTopicOverLatencyBudget
        expr: sum by (job, cluster, topic) (esc_latency_budget_requests_over{topic!="",window="1h"}) / sum by (job, cluster, topic) (esc_latency_budget_requests{window="1h"}) > 0.01
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the last hour's produce requests exceeded the p99 budget of topic {{ $labels.topic }} in {{ $labels.cluster }}"
          description: "Run esctl cluster slow --since 1h --topic {{ $labels.topic }}. The alert can last for an hour after the cause has ended."
      - alert: EscdConsumersBehind
        expr: max by (job, cluster, group) (esc_consumer_group_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Consumer group {{ $labels.group }} of {{ $labels.cluster }} has over 5 minutes of consumer lag"
          description: "Inspect the consumer group with esctl group describe and esctl group lag."
      - alert: EscdLagSeriesTruncated
        expr: sum by (job, cluster) (esc_consumer_group_lag_left_out) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} consumer group partitions of {{ $labels.cluster }} have no lag series, so their lag raises no alert"
          description: "Check consumer lag with esctl group lag or the console, which show all partitions. Restarting the node frees the series of deleted consumer groups."
      - alert: EscdTransactionOpen
        expr: max by (job, cluster) (esc_transaction_oldest_open_seconds) > 300
        labels: {severity: warning}
        annotations:
          summary: "A transaction in {{ $labels.cluster }} has been open for over 5 minutes and blocks read_committed consumers"
          description: "Find the transaction with esctl transaction list --open. If its producer has stopped, restart the producer or run esctl transaction abort ID. An abort loses the records of a Flink checkpoint, so first read 'A transaction stays open' in docs/reference/log-messages.md."
      - alert: EscdMirrorBehind
        expr: max by (job, cluster, mirror) (esc_mirror_lag_seconds) > 300
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.mirror }} of {{ $labels.cluster }} is over 5 minutes behind its source; run esctl mirror status"
          description: "Lag is normal during the first copy. Otherwise run esctl mirror status, and check the mirror's --rate, the network, and open transactions in the source."
      - alert: EscdMirrorStopped
        expr: sum by (job, cluster, mirror) (esc_mirror_stopped_partitions) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Mirror {{ $labels.mirror }} of {{ $labels.cluster }} has stopped copying {{ $value }} partitions; esctl mirror status shows the remedy"
          description: "Apply the remedy that esctl mirror status shows. See docs/mirroring.md."
      - alert: EscdMirrorSourceUnreachable
        expr: esc_mirror_source_reachable == 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} cannot reach the source of mirror {{ $labels.mirror }}; check the source, the network and the credentials"
          description: "Read the error in esctl mirror status, and check the source, the network and that node's credentials file. If the source is lost, fail over as docs/disaster-recovery.md describes."
      - alert: EscdMirrorRoundOld
        expr: time() - max by (job, cluster, mirror) (esc_mirror_last_round_seconds) > 300
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.mirror }} of {{ $labels.cluster }} has not finished a round for at least 10 minutes, so its committed offsets are old; run esctl mirror status"
          description: "The mirror is not copying committed offsets. esctl mirror status shows what it waits for, such as a lagging partition or an open transaction."
      - alert: EscdMirrorNotCopied
        expr: max by (job, cluster, mirror) (esc_mirror_not_copied) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.mirror }} of {{ $labels.cluster }} cannot copy {{ $value }} topics or consumer groups; esctl mirror status shows the remedy"
          description: "esctl mirror status lists each reason. Delete a local topic or consumer group of the same name, or grant the missing permission in the source."
      - alert: EscdMirrorSecurityNotCopied
        expr: max by (job, cluster, mirror) (esc_mirror_security_problems) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Mirror {{ $labels.mirror }} of {{ $labels.cluster }} cannot copy some ACLs, quotas or users; esctl mirror status lists them"
          description: "Correct the cause that esctl mirror status shows. Until then, only a forced promotion works."
      - alert: EscdMirrorSourceWritten
        expr: max by (job, cluster, mirror) (esc_mirror_written_topics) > 0
        labels: {severity: critical}
        annotations:
          summary: "The source of mirror {{ $labels.mirror }} of {{ $labels.cluster }} has new records in {{ $value }} promoted topics; move the applications that still write there"
          description: "Applications still write to the old cluster, and this cluster lacks their records. Move the producers of the topics that esctl mirror status lists. esctl mirror delete ends the check."
      - alert: EscdMirrorMissedOffsets
        expr: sum by (job, cluster, mirror) (esc_mirror_missed_offsets) > (sum by (job, cluster, mirror) (esc_mirror_missed_offsets offset 1h) or 0 * sum by (job, cluster, mirror) (esc_mirror_missed_offsets))
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The source of mirror {{ $labels.mirror }} of {{ $labels.cluster }} has deleted records before they were copied; raise its retention"
          description: "The copy lacks these records permanently. Raise the source's retention, and remove the cause of the lag. The alert ends an hour after the last increase."
      - alert: EscdCleanupPaused
        expr: esc_cleanup_paused > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach a controller, so it pauses retention and compaction; run esctl cluster status"
          description: "Start a majority of the nodes of Raft group 0, and check the network between this node and the controller."
      - alert: EscdHostTuningDrift
        expr: esc_host_tuning_drift > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} host settings of {{ $labels.instance }} differ from the tuning plan; run escd tune status"
          description: "Run escd tune status to list the settings, and sudo escd tune apply --repeat to correct them. After a reboot, also check systemctl status escd-tune. An unreadable tuning journal counts as one setting."
      - alert: EscdFewDescriptors
        expr: process_open_fds{job="escd"} / process_max_fds{job="escd"} > 0.8
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses over 80% of its file descriptors"
          description: "Raise LimitNOFILE in the systemd unit, or find the leak. A connection uses one descriptor, and an open segment up to two."
      - alert: EscdClientSpins
        expr: rate(esc_protocol_errors_total[5m]) > 1 or rate(esc_connections_refused_total[5m]) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} repeatedly rejects connections or invalid requests"
          description: "Find the client's address in the client_closed messages of the server log. After connection_refused, close idle clients or raise tuning.limits.connections_max."
