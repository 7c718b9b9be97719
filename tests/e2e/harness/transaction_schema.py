"""Messages of idempotent and transactional producers, as tables of schema.py."""

TABLES = """
api 22 InitProducerId flex 2
req
  transactional_id string
  transaction_timeout_ms int32
  producer_id int64 3+
  producer_epoch int16 3+
  two_phase_commit bool 6+
  keep_prepared bool 6+
rsp
  throttle_time_ms int32
  error_code int16
  producer_id int64
  producer_epoch int16
  ongoing_producer_id int64 6+
  ongoing_producer_epoch int16 6+

api 24 AddPartitionsToTxn flex 3
req
  transactional_id string
  producer_id int64
  producer_epoch int16
  topics []
    name string
    partitions []int32
rsp
  throttle_time_ms int32
  topics []
    name string
    partitions []
      index int32
      error_code int16

api 25 AddOffsetsToTxn flex 3
req
  transactional_id string
  producer_id int64
  producer_epoch int16
  group_id string
rsp
  throttle_time_ms int32
  error_code int16

api 26 EndTxn flex 3
req
  transactional_id string
  producer_id int64
  producer_epoch int16
  committed bool
rsp
  throttle_time_ms int32
  error_code int16
  producer_id int64 5+
  producer_epoch int16 5+

api 27 WriteTxnMarkers flex 1
req
  markers []
    producer_id int64
    producer_epoch int16
    committed bool
    topics []
      name string
      partitions []int32
    coordinator_epoch int32
    transaction_version int8 2+
rsp
  markers []
    producer_id int64
    topics []
      name string
      partitions []
        index int32
        error_code int16

api 28 TxnOffsetCommit flex 3
req
  transactional_id string
  group_id string
  producer_id int64
  producer_epoch int16
  generation_id int32 3+
  member_id string 3+
  group_instance_id string 3+
  topics []
    name string 0-5
    topic_id uuid 6+
    partitions []
      index int32
      offset int64
      leader_epoch int32 2+
      metadata string
rsp
  throttle_time_ms int32
  topics []
    name string 0-5
    topic_id uuid 6+
    partitions []
      index int32
      error_code int16
"""
