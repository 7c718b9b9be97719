// The handlers that the table of routes names, file by file.
#pragma once

#include "call.h"
#include "names.h"

namespace esc::http {

// v3_cluster.cpp
Task<Answer> v3_clusters(Call& call);
Task<Answer> v3_cluster(Call& call);
Task<Answer> v3_brokers(Call& call);
Task<Answer> v3_broker(Call& call);

// v3_acls.cpp
Task<Answer> v3_acls(Call& call);
Task<Answer> v3_create_acl(Call& call);
Task<Answer> v3_create_acls(Call& call);
Task<Answer> v3_delete_acls(Call& call);

// v3_topics.cpp
Task<Answer> v3_topics(Call& call);
Task<Answer> v3_create_topic(Call& call);
Task<Answer> v3_topic(Call& call);
Task<Answer> v3_change_topic(Call& call);
Task<Answer> v3_delete_topic(Call& call);

// v3_partitions.cpp
Task<Answer> v3_partitions(Call& call);
Task<Answer> v3_partition(Call& call);
Task<Answer> v3_partition_offsets(Call& call);
Task<Answer> v3_replicas(Call& call);
Task<Answer> v3_replica(Call& call);
Task<Answer> v3_broker_replicas(Call& call);
Task<Answer> v3_reassignments(Call& call);
Task<Answer> v3_topic_reassignments(Call& call);
Task<Answer> v3_reassignment(Call& call);

// v3_configs.cpp
Task<Answer> v3_configs(Call& call);
Task<Answer> v3_all_topic_configs(Call& call);
Task<Answer> v3_all_broker_configs(Call& call);
Task<Answer> v3_config(Call& call);
Task<Answer> v3_set_config(Call& call);
Task<Answer> v3_reset_config(Call& call);
Task<Answer> v3_alter_configs(Call& call);

// v3_groups.cpp
Task<Answer> v3_groups(Call& call);
Task<Answer> v3_group(Call& call);
Task<Answer> v3_consumers(Call& call);
Task<Answer> v3_consumer(Call& call);
Task<Answer> v3_assignments(Call& call);
Task<Answer> v3_assignment(Call& call);
Task<Answer> v3_lag_summary(Call& call);
Task<Answer> v3_lags(Call& call);
Task<Answer> v3_lag(Call& call);

// v3_records.cpp
Task<Answer> v3_produce(Call& call);
Task<Outcome<void>> v3_produce_stream(Call& call, ops::HttpExchange& exchange);
Task<Answer> v3_produce_batch(Call& call);

// v2_topics.cpp
Task<Answer> v2_topics(Call& call);
Task<Answer> v2_topic(Call& call);
Task<Answer> v2_partitions(Call& call);
Task<Answer> v2_partition(Call& call);
Task<Answer> v2_offsets(Call& call);
Task<Answer> v2_brokers(Call& call);

// v2_records.cpp
Task<Answer> v2_produce(Call& call);  // into a topic, or, with a second part, into a partition
Task<Answer> v2_read(Call& call);

// v2_consumers.cpp
Task<Answer> v2_create_consumer(Call& call);
Task<Answer> v2_delete_consumer(Call& call);
Task<Answer> v2_subscribe(Call& call);
Task<Answer> v2_subscription(Call& call);
Task<Answer> v2_unsubscribe(Call& call);
Task<Answer> v2_assign(Call& call);
Task<Answer> v2_assignment(Call& call);
Task<Answer> v2_seek(Call& call);
Task<Answer> v2_seek_first(Call& call);
Task<Answer> v2_seek_end(Call& call);
Task<Outcome<void>> v2_consume(Call& call, ops::HttpExchange& exchange);
Task<Answer> v2_commit(Call& call);
Task<Answer> v2_committed(Call& call);

// api_topics.cpp
Task<Answer> api_topics(Call& call);
Task<Answer> api_topic(Call& call);

// api_events.cpp
Task<Answer> api_topic_events(Call& call);

// api_transactions.cpp
Task<Answer> api_topic_transactions(Call& call);

// api_search.cpp
Task<Outcome<void>> stream_search(Call& call, ops::HttpExchange& exchange);

// api_topic_changes.cpp
Task<Answer> api_empty_topic(Call& call);
Task<Answer> api_copy_topic(Call& call);

// api_groups.cpp
Task<Answer> api_groups(Call& call);
Task<Answer> api_group(Call& call);

// api_group_changes.cpp
Task<Answer> api_reset_group(Call& call);
Task<Answer> api_delete_group(Call& call);
Task<Answer> api_delete_offsets(Call& call);

// api_attention.cpp
Task<Answer> api_attention(Call& call);

// api_history.cpp
Task<Answer> api_history(Call& call);

// api_state.cpp
Task<Answer> api_state(Call& call);
Task<Outcome<void>> stream_state(Call& call, ops::HttpExchange& exchange);

// api_records.cpp
Task<Outcome<void>> stream_records(Call& call, ops::HttpExchange& exchange);

// api_session.cpp
Task<Answer> api_session(Call& call);
Task<Answer> api_log_in(Call& call);
Task<Answer> api_log_out(Call& call);
Task<Answer> api_begin_sso(Call& call);
Task<Answer> api_finish_sso(Call& call);
Task<Answer> sso_redirect(Call& call);
Task<Answer> metrics_page(Call& call);

// api_proxy.cpp
Task<Answer> api_proxy(Call& call);

// api_users.cpp
Task<Answer> api_users(Call& call);
Task<Answer> api_change_user(Call& call);
Task<Answer> api_delete_user(Call& call);

// api_refusals.cpp
Task<Answer> api_refusals(Call& call);

// console.cpp
Task<Answer> console_file(Call& call);

}  // namespace esc::http
