# Alerts for a service on Treewarden. Prometheus 2.42 or later:
#
#   rule_files: [treewarden.rules.yml]
#   scrape_configs: [{job_name: treewarden, scrape_interval: 15s, ...}]
#
# Generated from ops/operate/src/alerts/rules.rs; a test compares the two.
groups:
  - name: treewarden
    interval: 15s
    rules:
      - alert: ErrorRate
        expr: '((sum by (service) (rate(treewarden_requests_total{outcome="error"}[1m])) / sum by (service) (rate(treewarden_requests_total[1m]))) > 0.05) and (sum by (service) (rate(treewarden_requests_total[1m])) > 1)'
        for: 5m
        keep_firing_for: 5m
        labels: {severity: page}
        annotations:
          summary: 'More than 5% of the requests to a service are failing.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#errorrate
      - alert: BurnFast
        expr: '((sum by (service) (rate(treewarden_requests_total{outcome=~"error|refused"}[1h])) / sum by (service) (rate(treewarden_requests_total[1h]))) > 0.0144) and ((sum by (service) (rate(treewarden_requests_total{outcome=~"error|refused"}[5m])) / sum by (service) (rate(treewarden_requests_total[5m]))) > 0.0144)'
        for: 2m
        labels: {severity: page}
        annotations:
          summary: 'A service used 2% of its monthly error budget (99.9% SLO) in the last hour.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#burnfast
      - alert: BurnSlow
        expr: '((sum by (service) (rate(treewarden_requests_total{outcome=~"error|refused"}[6h])) / sum by (service) (rate(treewarden_requests_total[6h]))) > 0.006) and ((sum by (service) (rate(treewarden_requests_total{outcome=~"error|refused"}[30m])) / sum by (service) (rate(treewarden_requests_total[30m]))) > 0.006)'
        for: 15m
        labels: {severity: page}
        annotations:
          summary: 'A service used 5% of its monthly error budget (99.9% SLO) in the last six hours.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#burnslow
      - alert: NodeGone
        expr: 'up{job="treewarden"} == 0'
        for: 2m
        labels: {severity: page}
        annotations:
          summary: 'Prometheus cannot scrape a node.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#nodegone
      - alert: FewReady
        expr: '(sum(treewarden_ready) / count(treewarden_ready)) < 0.6'
        for: 1m
        labels: {severity: page}
        annotations:
          summary: 'Fewer than 60% of the nodes are ready.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#fewready
      - alert: GaveUp
        expr: 'increase(treewarden_escalations_total[5m]) > 0'
        labels: {severity: page}
        annotations:
          summary: 'A supervisor exceeded its restart intensity and stopped.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#gaveup
      - alert: Stuck
        expr: '(treewarden_queued > 0) and (rate(treewarden_handled_total[5m]) == 0)'
        for: 5m
        labels: {severity: page}
        annotations:
          summary: 'A group of actors has queued messages but is not handling any.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#stuck
      - alert: CriticalLost
        expr: 'sum by (reason) (rate(treewarden_dead_letters_total{class="critical", reason=~"dropped_newest|dropped_oldest|expired|over_share|shed"}[5m])) > 0'
        for: 2m
        labels: {severity: page}
        annotations:
          summary: 'Critical messages are being dropped because of overload.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#criticallost
      - alert: ThreadsHeld
        expr: 'treewarden_handlers_hung >= 4'
        for: 1m
        labels: {severity: page}
        annotations:
          summary: 'At least four abandoned handlers are still blocking threads.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#threadsheld
      - alert: RuntimeLag
        expr: 'treewarden_runtime_lag_seconds > 0.1'
        for: 3m
        labels: {severity: page}
        annotations:
          summary: 'Tasks wait more than 100 ms to run because worker threads are blocked or overloaded.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#runtimelag
      - alert: Unreachable
        expr: 'max(treewarden_members{state="unreachable"}) > 0'
        for: 2m
        labels: {severity: page}
        annotations:
          summary: 'A cluster member is unreachable.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#unreachable
      - alert: ViewsDiffer
        expr: 'max(treewarden_members{state="alive"}) != min(treewarden_members{state="alive"})'
        for: 2m
        labels: {severity: page}
        annotations:
          summary: 'Nodes disagree on the number of live members; the cluster may be partitioned.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#viewsdiffer
      - alert: MessagesMisdirected
        expr: 'rate(treewarden_link_events_total{kind="messages_misdirected"}[1m]) > 2'
        for: 5m
        labels: {severity: page}
        annotations:
          summary: 'A node keeps receiving messages for which it has no recipient.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#messagesmisdirected
      - alert: RouterEmpty
        expr: 'treewarden_router_workers{state="ready"} == 0'
        for: 2m
        labels: {severity: page}
        annotations:
          summary: 'A router has no ready workers and is returning messages to their senders.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#routerempty
      - alert: SingletonCount
        expr: 'sum by (name) (treewarden_singleton_held) != 1'
        for: 2m
        labels: {severity: page}
        annotations:
          summary: 'A cluster singleton is running on no node or on more than one.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#singletoncount
      - alert: NotVoting
        expr: 'treewarden_consensus_voting == 0'
        for: 2m
        labels: {severity: page}
        annotations:
          summary: 'A Raft voter has no quorum or cannot participate.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#notvoting
      - alert: VoterDamaged
        expr: 'treewarden_consensus_damaged > 0'
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: 'A Raft voter found damaged files and is being replaced, or was within the last hour.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#voterdamaged
      - alert: DiskSpaceLow
        expr: '(treewarden_disk_free_bytes / treewarden_disk_size_bytes) < 0.15'
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: 'The disk of a data directory has less than 15% free space.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#diskspacelow
      - alert: DiskNotWriting
        expr: 'treewarden_disk_writable == 0'
        for: 1m
        labels: {severity: page}
        annotations:
          summary: 'The disk of a data directory is full, hangs or returns errors.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#disknotwriting
      - alert: StoreNotWriting
        expr: 'treewarden_store_writable == 0'
        for: 1m
        labels: {severity: page}
        annotations:
          summary: 'A store rejects all appends: its disk is full or failed, or another process opened it.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#storenotwriting
      - alert: StoreDamaged
        expr: 'treewarden_store_damaged_files > 0'
        for: 1m
        labels: {severity: page}
        annotations:
          summary: 'A store has a corrupt file.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#storedamaged
      - alert: DatabaseUnavailable
        expr: 'treewarden_app_database_available == 0'
        for: 1m
        labels: {severity: page}
        annotations:
          summary: 'An app cannot use its PostgreSQL schema.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#databaseunavailable
      - alert: DatabaseRolledBack
        expr: 'treewarden_app_database_rolled_back > 0'
        for: 1m
        labels: {severity: page}
        annotations:
          summary: 'PostgreSQL has lost acknowledged commits of an app within the last hour.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#databaserolledback
      - alert: DatabaseReplaced
        expr: 'treewarden_app_database_replaced > 0'
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: 'The database of an app has failed over or was restored within the last hour.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#databasereplaced
      - alert: BackupOverdue
        expr: 'treewarden_backup_overdue > 0'
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: 'A service has no recent backup.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#backupoverdue
      - alert: RangesStuck
        expr: 'treewarden_sharding_ranges_stuck > 0'
        for: 2m
        labels: {severity: page}
        annotations:
          summary: 'Shard ranges are stuck, so the entities in them are unavailable.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#rangesstuck
      - alert: ReadModelFailing
        expr: 'treewarden_projection_failing > 0'
        for: 5m
        labels: {severity: page}
        annotations:
          summary: 'A read model is failing or stalled, so its queries return stale data.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#readmodelfailing
      - alert: ReadModelBehind
        expr: 'treewarden_projection_age_s > 300'
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: 'A read model is more than five minutes behind, so its queries return stale data.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#readmodelbehind
      - alert: HandlerHung
        expr: 'treewarden_app_handlers_hung > 0'
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: 'The handler of a durable entity has not returned, and blocks its key.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#handlerhung
      - alert: EntitiesUnreadable
        expr: 'treewarden_app_entities_unreadable > 0'
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: 'Durable entities refuse their commands because their stored data cannot be read.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#entitiesunreadable
      - alert: DeliveriesLate
        expr: 'treewarden_app_queue_oldest_seconds > 300'
        for: 5m
        labels: {severity: page}
        annotations:
          summary: 'A durable message, timer or outbox message is more than five minutes late.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#deliverieslate
      - alert: DeliveriesFailing
        expr: 'treewarden_app_queue_stuck > 0'
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: 'Durable messages, timers or outbox messages keep failing.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#deliveriesfailing
      - alert: ActivitiesFailed
        expr: 'increase(treewarden_app_activity_outcomes_total{outcome=~"failed|timed_out"}[10m]) > 0'
        labels: {severity: ticket}
        annotations:
          summary: 'Activities have given up, and their entities have received a failure or a timeout.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#activitiesfailed
      - alert: WorkQuarantined
        expr: 'treewarden_app_quarantined > 0'
        for: 1m
        labels: {severity: page}
        annotations:
          summary: 'Work that kept killing its process is quarantined, and waits for an operator.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#workquarantined
      - alert: OutboxDeadLetters
        expr: 'treewarden_app_queue_dead_letters > 0'
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: 'An outbox has given up on messages, which wait for an operator.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#outboxdeadletters
      - alert: Degraded
        expr: 'treewarden_health_problems{status="degraded"} > 0'
        for: 30m
        labels: {severity: ticket}
        annotations:
          summary: 'A health check has reported a problem for half an hour while its node stayed ready.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#degraded
      - alert: CopyMissing
        expr: 'treewarden_volumes_degraded > 0'
        for: 10m
        labels: {severity: page}
        annotations:
          summary: 'A volume is under-replicated and has not been repaired automatically.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#copymissing
      - alert: ReplicaNotRepaired
        expr: 'treewarden_volumes_blocks_awaiting_repair > 0'
        for: 10m
        labels: {severity: page}
        annotations:
          summary: 'A volume replica has damaged blocks that have not been repaired automatically.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#replicanotrepaired
      - alert: ReplicaDamaged
        expr: 'treewarden_volumes_blocks_damaged_total > 0'
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: 'A node has found corrupt or missing blocks in its volume replicas.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#replicadamaged
      - alert: VolumeLogDamaged
        expr: 'treewarden_volumes_logs_damaged_total > 0'
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: 'A node has discarded its volume replicas because their Raft log was damaged.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#volumelogdamaged
      - alert: RegionBehind
        expr: 'treewarden_regions_lag_seconds > 60'
        for: 5m
        labels: {severity: page}
        annotations:
          summary: 'Replication to another region is more than a minute behind.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#regionbehind
      - alert: Slow
        expr: 'histogram_quantile(0.99, sum by (service, le) (rate(treewarden_request_seconds_bucket[5m]))) > 1'
        for: 10m
        labels: {severity: ticket}
        annotations:
          summary: 'The 99th percentile of request latency is above one second.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#slow
      - alert: CrashLoop
        expr: 'increase(treewarden_restarts_total[10m]) > 5'
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: 'The children of a group were restarted more than five times in ten minutes.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#crashloop
      - alert: QueueFull
        expr: 'treewarden_queue_fullness_ratio > 0.9'
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: 'A mailbox is more than 90% full.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#queuefull
      - alert: BreakerOpen
        expr: 'treewarden_breaker_state == 2'
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: 'A circuit breaker is open, so calls to its dependency fail immediately.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#breakeropen
      - alert: CertificateEnds
        expr: '(treewarden_certificate_not_after_seconds - time()) < 1209600'
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: 'A node certificate expires within two weeks.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#certificateends
      - alert: FaultLeft
        expr: 'max by (fault) (treewarden_faults_active) > 0'
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: 'Injected faults have been active for longer than a single fault can last.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#faultleft
      - alert: BurnLong
        expr: '((sum by (service) (rate(treewarden_requests_total{outcome=~"error|refused"}[3d])) / sum by (service) (rate(treewarden_requests_total[3d]))) > 0.001) and ((sum by (service) (rate(treewarden_requests_total{outcome=~"error|refused"}[6h])) / sum by (service) (rate(treewarden_requests_total[6h]))) > 0.001)'
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: 'A service used 10% of its monthly error budget (99.9% SLO) in the last three days.'
          runbook_url: https://github.com/treewarden/treewarden/blob/main/docs/RUNBOOK.md#burnlong
