"""The messages that only administrators use, in the notation of schema.py."""

TABLES = """
api 29 DescribeAcls flex 2
req
  resource_type_filter int8
  resource_name_filter string
  pattern_type_filter int8
  principal_filter string
  host_filter string
  operation int8
  permission_type int8
rsp
  throttle_time_ms int32
  error_code int16
  error_message string
  resources []
    resource_type int8
    resource_name string
    pattern_type int8
    acls []
      principal string
      host string
      operation int8
      permission_type int8

api 30 CreateAcls flex 2
req
  creations []
    resource_type int8
    resource_name string
    resource_pattern_type int8
    principal string
    host string
    operation int8
    permission_type int8
rsp
  throttle_time_ms int32
  results []
    error_code int16
    error_message string

api 31 DeleteAcls flex 2
req
  filters []
    resource_type_filter int8
    resource_name_filter string
    pattern_type_filter int8
    principal_filter string
    host_filter string
    operation int8
    permission_type int8
rsp
  throttle_time_ms int32
  filter_results []
    error_code int16
    error_message string
    matching_acls []
      error_code int16
      error_message string
      resource_type int8
      resource_name string
      pattern_type int8
      principal string
      host string
      operation int8
      permission_type int8

api 46 ListPartitionReassignments flex 0
req
  timeout_ms int32
  topics []
    name string
    partition_indexes []int32
rsp
  throttle_time_ms int32
  error_code int16
  error_message string
  topics []
    name string
    partitions []
      partition_index int32
      replicas []int32
      adding_replicas []int32
      removing_replicas []int32

api 48 DescribeClientQuotas flex 1
req
  components []
    entity_type string
    match_type int8
    match string
  strict bool
rsp
  throttle_time_ms int32
  error_code int16
  error_message string
  entries []
    entity []
      entity_type string
      entity_name string
    values []
      key string
      value float64

api 49 AlterClientQuotas flex 1
req
  entries []
    entity []
      entity_type string
      entity_name string
    ops []
      key string
      value float64
      remove bool
  validate_only bool
rsp
  throttle_time_ms int32
  entries []
    error_code int16
    error_message string
    entity []
      entity_type string
      entity_name string

api 50 DescribeUserScramCredentials flex 0
req
  users []
    name string
rsp
  throttle_time_ms int32
  error_code int16
  error_message string
  results []
    user string
    error_code int16
    error_message string
    credential_infos []
      mechanism int8
      iterations int32

api 51 AlterUserScramCredentials flex 0
req
  deletions []
    name string
    mechanism int8
  upsertions []
    name string
    mechanism int8
    iterations int32
    salt bytes
    salted_password bytes
rsp
  throttle_time_ms int32
  results []
    user string
    error_code int16
    error_message string

api 57 UpdateFeatures flex 0
req
  timeout_ms int32
  feature_updates []
    feature string
    max_version_level int16
    upgrade_type int8 1+
    allow_downgrade bool 0-0
  validate_only bool 1+
rsp
  throttle_time_ms int32
  error_code int16
  error_message string
  results [] 0-1
    feature string 0-1
    error_code int16 0-1
    error_message string 0-1

api 65 DescribeTransactions flex 0
req
  transactional_ids []string
rsp
  throttle_time_ms int32
  transaction_states []
    error_code int16
    transactional_id string
    transaction_state string
    transaction_timeout_ms int32
    transaction_start_time_ms int64
    producer_id int64
    producer_epoch int16
    topics []
      topic string
      partitions []int32

api 66 ListTransactions flex 0
req
  state_filters []string
  producer_id_filters []int64
  duration_filter int64 1+
  transactional_id_pattern string 2+
rsp
  throttle_time_ms int32
  error_code int16
  unknown_state_filters []string
  transaction_states []
    transactional_id string
    producer_id int64
    transaction_state string

api 68 ConsumerGroupHeartbeat flex 0
req
  group_id string
  member_id string
  member_epoch int32
  instance_id string
  rack_id string
  rebalance_timeout_ms int32
  subscribed_topic_names []string
  subscribed_topic_regex string 1+
  server_assignor string
  topic_partitions []
    topic_id uuid
    partitions []int32
rsp
  throttle_time_ms int32
  error_code int16
  error_message string
  member_id string
  member_epoch int32
  heartbeat_interval_ms int32
  assignment ?{}
    topic_partitions []
      topic_id uuid
      partitions []int32

api 69 ConsumerGroupDescribe flex 0
req
  group_ids []string
  include_authorized_operations bool
rsp
  throttle_time_ms int32
  groups []
    error_code int16
    error_message string
    group_id string
    group_state string
    group_epoch int32
    assignment_epoch int32
    assignor_name string
    members []
      member_id string
      instance_id string
      rack_id string
      member_epoch int32
      client_id string
      client_host string
      subscribed_topic_names []string
      subscribed_topic_regex string
      assignment {}
        topic_partitions []
          topic_id uuid
          topic_name string
          partitions []int32
      target_assignment {}
        topic_partitions []
          topic_id uuid
          topic_name string
          partitions []int32
      member_type int8 1+
    authorized_operations int32

api 74 ListConfigResources flex 0
req
  resource_types []int8 1+
rsp
  throttle_time_ms int32
  error_code int16
  config_resources []
    resource_name string
    resource_type int8 1+

api 75 DescribeTopicPartitions flex 0
req
  topics []
    name string
  response_partition_limit int32
  cursor ?{}
    topic_name string
    partition_index int32
rsp
  throttle_time_ms int32
  topics []
    error_code int16
    name string
    topic_id uuid
    is_internal bool
    partitions []
      error_code int16
      partition_index int32
      leader_id int32
      leader_epoch int32
      replica_nodes []int32
      isr_nodes []int32
      eligible_leader_replicas []int32
      last_known_elr []int32
      offline_replicas []int32
    topic_authorized_operations int32
  next_cursor ?{}
    topic_name string
    partition_index int32

api 20004 Upgrade flex 0
req
  finalize bool
rsp
  error_code int16
  error_message string
  level int16
  level_max int16
  nodes []
    node_id int32
    level_max int16
    seen_ms int64
  brings []string

api 20015 CopyTopics flex 0
req
  mirror string
  topics []
    name string
    source_id uuid
    partitions int32
    settings []
      key string
      value string
    reclaimed uuid
  complete_at_ms int64
rsp
  error_code int16
  results []
    error_code int16
    error_message string

api 20016 CopyRecords flex 0
req
  partitions []
    topic_id uuid
    index int32
    since int64
    end int64
    previous_epoch int32
    records bytes
    source_epoch int32
    diverged bool
    skip_to int64
    log_start int64
    lacks_tombstones bool
    confirms bool
    source_end int64
    source_end_at_ms int64
rsp
  error_code int16
  partitions []
    error_code int16
    high_watermark int64
    diverged bool
    source_epoch int32
    unconfirmed bool
    common_end int64
    lacks_tombstones bool

api 20017 CopyOffsets flex 0
req
  mirror int64
  round int64
  groups []
    name string
    offsets []
      topic_id uuid
      partition int32
      offset int64
      metadata string
    reclaims bool
rsp
  error_code int16
  results []int16

api 20018 CopyAccess flex 0
req
  mirror int64
  wanted bytes
  may_grant bool
rsp
  error_code int16
  error_message string
  is_complete bool
  notes []string
"""
