// Declares the HTTP handlers that routes.cpp refers to, grouped by the file that defines them.
#pragma once

#include "call.h"
#include "names.h"

namespace esc::http {

// v3_cluster.cpp
Task<HandlerResult> v3_clusters(Call& call);
Task<HandlerResult> v3_cluster(Call& call);
Task<HandlerResult> v3_brokers(Call& call);
Task<HandlerResult> v3_broker(Call& call);

// v3_acls.cpp
Task<HandlerResult> v3_acls(Call& call);
Task<HandlerResult> v3_create_acl(Call& call);
Task<HandlerResult> v3_create_acls(Call& call);
Task<HandlerResult> v3_delete_acls(Call& call);

// v3_topics.cpp
Task<HandlerResult> v3_topics(Call& call);
Task<HandlerResult> v3_create_topic(Call& call);
Task<HandlerResult> v3_topic(Call& call);
Task<HandlerResult> v3_change_topic(Call& call);
Task<HandlerResult> v3_delete_topic(Call& call);

// v3_partitions.cpp
Task<HandlerResult> v3_partitions(Call& call);
Task<HandlerResult> v3_partition(Call& call);
Task<HandlerResult> v3_partition_offsets(Call& call);
Task<HandlerResult> v3_replicas(Call& call);
Task<HandlerResult> v3_replica(Call& call);
Task<HandlerResult> v3_broker_replicas(Call& call);
Task<HandlerResult> v3_reassignments(Call& call);
Task<HandlerResult> v3_topic_reassignments(Call& call);
Task<HandlerResult> v3_reassignment(Call& call);

// v3_configs.cpp
Task<HandlerResult> v3_configs(Call& call);
Task<HandlerResult> v3_all_topic_configs(Call& call);
Task<HandlerResult> v3_all_broker_configs(Call& call);
Task<HandlerResult> v3_config(Call& call);
Task<HandlerResult> v3_set_config(Call& call);
Task<HandlerResult> v3_reset_config(Call& call);
Task<HandlerResult> v3_alter_configs(Call& call);

// v3_groups.cpp
Task<HandlerResult> v3_groups(Call& call);
Task<HandlerResult> v3_group(Call& call);
Task<HandlerResult> v3_consumers(Call& call);
Task<HandlerResult> v3_consumer(Call& call);
Task<HandlerResult> v3_assignments(Call& call);
Task<HandlerResult> v3_assignment(Call& call);
Task<HandlerResult> v3_lag_summary(Call& call);
Task<HandlerResult> v3_lags(Call& call);
Task<HandlerResult> v3_lag(Call& call);

// v3_records.cpp
Task<HandlerResult> v3_produce(Call& call);
Task<Outcome<void>> v3_produce_stream(Call& call, ops::HttpExchange& exchange);
Task<HandlerResult> v3_produce_batch(Call& call);

// v2_topics.cpp
Task<HandlerResult> v2_topics(Call& call);
Task<HandlerResult> v2_topic(Call& call);
Task<HandlerResult> v2_partitions(Call& call);
Task<HandlerResult> v2_partition(Call& call);
Task<HandlerResult> v2_offsets(Call& call);
Task<HandlerResult> v2_brokers(Call& call);

// v2_records.cpp
Task<HandlerResult> v2_produce(Call& call);  // serves both the topic route and the partition route
Task<HandlerResult> v2_read(Call& call);

// v2_consumers.cpp
Task<HandlerResult> v2_create_consumer(Call& call);
Task<HandlerResult> v2_delete_consumer(Call& call);
Task<HandlerResult> v2_subscribe(Call& call);
Task<HandlerResult> v2_subscription(Call& call);
Task<HandlerResult> v2_unsubscribe(Call& call);
Task<HandlerResult> v2_assign(Call& call);
Task<HandlerResult> v2_assignment(Call& call);
Task<HandlerResult> v2_seek(Call& call);
Task<HandlerResult> v2_seek_first(Call& call);
Task<HandlerResult> v2_seek_end(Call& call);
Task<Outcome<void>> v2_consume(Call& call, ops::HttpExchange& exchange);
Task<HandlerResult> v2_commit(Call& call);
Task<HandlerResult> v2_committed(Call& call);

// api_topics.cpp
Task<HandlerResult> api_topics(Call& call);
Task<HandlerResult> api_topic(Call& call);

// api_events.cpp
Task<HandlerResult> api_topic_events(Call& call);

// api_topic_settings.cpp
Task<HandlerResult> api_topic_settings(Call& call);
Task<HandlerResult> api_new_topic_settings(Call& call);

// api_nodes.cpp
Task<HandlerResult> api_node(Call& call);

// api_latency.cpp
Task<HandlerResult> api_slow_requests(Call& call);
Task<HandlerResult> api_latency_budgets(Call& call);

// api_mirrors.cpp
Task<HandlerResult> api_mirrors(Call& call);
Task<HandlerResult> api_mirror(Call& call);

// api_quotas.cpp
Task<HandlerResult> api_quotas(Call& call);
Task<HandlerResult> api_replace_quotas(Call& call);

// api_transactions.cpp
Task<HandlerResult> api_transactions(Call& call);
Task<HandlerResult> api_abort_transaction(Call& call);
Task<HandlerResult> api_topic_transactions(Call& call);

// api_search.cpp
Task<Outcome<void>> stream_search(Call& call, ops::HttpExchange& exchange);

// api_topic_changes.cpp
Task<HandlerResult> api_empty_topic(Call& call);
Task<HandlerResult> api_copy_topic(Call& call);

// api_groups.cpp
Task<HandlerResult> api_groups(Call& call);
Task<HandlerResult> api_group(Call& call);

// api_group_changes.cpp
Task<HandlerResult> api_reset_group(Call& call);
Task<HandlerResult> api_mute_group(Call& call);
Task<HandlerResult> api_delete_group(Call& call);
Task<HandlerResult> api_delete_offsets(Call& call);

// api_attention.cpp
Task<HandlerResult> api_attention(Call& call);

// api_history.cpp
Task<HandlerResult> api_history(Call& call);

// api_state.cpp
Task<HandlerResult> api_state(Call& call);
Task<Outcome<void>> stream_state(Call& call, ops::HttpExchange& exchange);

// api_records.cpp
Task<Outcome<void>> stream_records(Call& call, ops::HttpExchange& exchange);

// api_session.cpp
Task<HandlerResult> api_session(Call& call);
Task<HandlerResult> api_log_in(Call& call);
Task<HandlerResult> api_log_out(Call& call);
Task<HandlerResult> api_begin_sso(Call& call);
Task<HandlerResult> api_finish_sso(Call& call);
Task<HandlerResult> sso_redirect(Call& call);
Task<HandlerResult> metrics_page(Call& call);

// api_proxy.cpp
Task<HandlerResult> api_proxy(Call& call);

// api_users.cpp
Task<HandlerResult> api_users(Call& call);
Task<HandlerResult> api_change_user(Call& call);
Task<HandlerResult> api_delete_user(Call& call);

// api_denials.cpp
Task<HandlerResult> api_denials(Call& call);

// console.cpp
Task<HandlerResult> console_file(Call& call);

}  // namespace esc::http
