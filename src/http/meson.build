# The console is packed into the program: src/console has its sources, Node.js builds them. Without it there is a page that says so.
console_pack = custom_target('console', output: 'console_files.cpp', depfile: 'console_files.d',
  command: [find_program('python3'), files('pack_console.py'), '@OUTPUT@', '@DEPFILE@', meson.project_source_root() / 'src/console'])
module_sources = files(
  'alarm.cpp', 'api_attention.cpp', 'api_events.cpp', 'api_group_changes.cpp', 'api_groups.cpp', 'api_history.cpp', 'api_proxy.cpp', 'api_records.cpp', 'api_refusals.cpp', 'api_search.cpp',
  'api_session.cpp', 'api_state.cpp', 'api_topic_changes.cpp', 'api_topics.cpp', 'api_transactions.cpp', 'api_users.cpp', 'attention.cpp', 'base64.cpp', 'call.cpp', 'catalog.cpp', 'condition.cpp', 'configs.cpp',
  'console.cpp', 'consumer.cpp', 'conversation.cpp', 'courtesy.cpp', 'delivery.cpp', 'events.cpp', 'feed.cpp', 'fields.cpp', 'gate.cpp', 'groups.cpp', 'guard.cpp', 'json_objects.cpp',
  'json_cursor.cpp', 'json_path.cpp', 'json_view.cpp', 'judgement.cpp', 'kafka.cpp', 'kafka_link.cpp', 'line_place.cpp', 'look_back.cpp', 'membership.cpp', 'new_topic.cpp', 'points.cpp', 'produce.cpp', 'producers.cpp',
  'proxy.cpp', 'read.cpp', 'relay.cpp', 'routes.cpp', 'services.cpp', 'session.cpp', 'shared.cpp', 'site.cpp', 'sizes.cpp', 'sorting.cpp', 'state.cpp', 'stream.cpp', 'survey.cpp', 'times.cpp',
  'transactions.cpp', 'trouble.cpp', 'turns.cpp', 'v2.cpp', 'v2_consumers.cpp', 'v2_records.cpp', 'v2_topics.cpp', 'v3_acls.cpp', 'v3_cluster.cpp', 'v3_configs.cpp', 'v3_groups.cpp', 'v3_partitions.cpp', 'v3_records.cpp',
  'v3_topics.cpp', 'client_address.cpp', 'link_pool.cpp', 'metrics_filter.cpp', 'permissions.cpp', 'walk.cpp', 'watching.cpp') + [console_pack]
module_needs = ['base', 'wire', 'obs', 'client', 'ops', 'auth']
module_deps = [dep_fmt, dep_json, dep_crypto, threads]
module_options = off_data_path
