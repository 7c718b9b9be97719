# Builds src/console with Node.js and embeds it in the program. Without Node.js, a placeholder page is embedded.
console_directory = get_option('console_directory') == '' ? meson.current_build_dir() / 'console' : get_option('console_directory')
console_pack = custom_target('console', output: 'console_files.cpp', depfile: 'console_files.d',
  command: [python, files('pack_console.py'), '@OUTPUT@', '@DEPFILE@', meson.project_source_root() / 'src/console', console_directory])
module_sources = files('auth/caller_permissions.cpp', 'auth/client_address.cpp', 'auth/authenticator.cpp', 'auth/guard.cpp', 'auth/session.cpp',
  'auth/single_sign_on.cpp', 'auth/token_validation.cpp',
  'auth/monitoring_access.cpp', 'call.cpp', 'console/api_attention.cpp', 'console/api_events.cpp', 'console/api_group_changes.cpp', 'console/api_groups.cpp',
  'console/api_history.cpp', 'console/api_proxy.cpp', 'console/api_records.cpp', 'console/api_denials.cpp', 'console/api_search.cpp',
  'console/api_session.cpp', 'console/api_state.cpp', 'console/api_topic_changes.cpp', 'console/api_topics.cpp', 'console/api_transactions.cpp',
  'console/api_latency.cpp', 'console/api_mirrors.cpp', 'console/api_nodes.cpp', 'console/api_quotas.cpp', 'console/api_topic_settings.cpp',
  'console/api_users.cpp', 'console/console.cpp', 'console/response_cache.cpp', 'fields.cpp', 'parameters.cpp', 'proxy.cpp', 'rest/consumer.cpp',
  'rest/duplex_exchange.cpp', 'rest/delivery.cpp', 'rest/relay.cpp', 'rest/times.cpp', 'rest/v2.cpp', 'rest/v2_consumers.cpp', 'rest/v2_records.cpp',
  'rest/v2_topics.cpp', 'rest/v3_acls.cpp', 'rest/v3_cluster.cpp', 'rest/v3_configs.cpp', 'rest/v3_groups.cpp', 'rest/v3_partitions.cpp',
  'rest/v3_records.cpp', 'rest/v3_topics.cpp', 'routes.cpp', 'services.cpp', 'site.cpp', 'stream.cpp') + [console_pack]
module_needs = ['base', 'wire', 'obs', 'client', 'ops', 'auth', 'json', 'settings', 'async', 'oauth', 'async_client', 'search', 'monitor']
module_deps = [dep_fmt, dep_crypto, threads]
module_options = off_data_path
