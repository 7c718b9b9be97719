escsim_library_sources = files(
  'world/config_files.cpp', 'world/host.cpp', 'world/node_options.cpp', 'world/scenario.cpp',
  'faults/faults.cpp', 'faults/forced_start.cpp', 'faults/long_cuts.cpp', 'faults/rot.cpp',
  'clients/authenticating_producer.cpp', 'clients/client.cpp', 'clients/committed_reader.cpp', 'clients/compacted_producer.cpp',
  'clients/consumer.cpp', 'clients/consumer_offsets.cpp', 'clients/consumer_session.cpp', 'clients/event_producer.cpp',
  'clients/group_member.cpp', 'clients/idempotent_producer.cpp', 'clients/jobs.cpp', 'clients/lag_watcher.cpp', 'clients/mover.cpp',
  'clients/producer.cpp', 'clients/retention_producer.cpp', 'clients/short_lived_producers.cpp', 'clients/stale_client.cpp',
  'clients/topic_recreator.cpp', 'clients/transactional_calls.cpp',
  'operators/acl_administrator.cpp', 'operators/cleanup_changer.cpp', 'operators/configurer.cpp', 'operators/final_outage.cpp', 'operators/growth.cpp',
  'operators/node_operator.cpp', 'operators/raft_group_adder.cpp', 'operators/replica_mover.cpp', 'operators/upgrader.cpp',
  'checks/catalog_checks.cpp', 'checks/cleanup_checks.cpp', 'checks/file_checks.cpp', 'checks/ledger.cpp', 'checks/model.cpp', 'checks/move_checks.cpp',
  'checks/observer.cpp', 'checks/probes.cpp', 'checks/report_checks.cpp',
  'bugs/bug_search.cpp', 'bugs/injected_bugs.cpp', 'bugs/injected_catalog_bugs.cpp', 'bugs/injected_mirror_bugs.cpp', 'bugs/injected_order_bugs.cpp',
  'bugs/injected_scale_bugs.cpp',
  'mirror/mirror_checks.cpp', 'mirror/mirror_target.cpp', 'mirror/mirror_thread.cpp',
  'seed_runner.cpp', 'simulation.cpp')
# The simulator is a library, which escsim and tests/failover both link.
escsim_needs = [libraries['shard'], libraries['sim'], libraries['client'], libraries['mirror'], build_commit, dep_fmt, threads]
escsim_library = declare_dependency(
  link_with: static_library('escsim', escsim_library_sources, dependencies: escsim_needs, override_options: quickly_built),
  include_directories: include_directories('.'), dependencies: escsim_needs)
escsim_sources = files('main.cpp')
