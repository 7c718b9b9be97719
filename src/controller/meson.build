module_sources = files(
  'admin_codec.cpp', 'admin_queue.cpp', 'balancer.cpp', 'committed_catalog.cpp', 'controller.cpp', 'fences.cpp', 'forwarded_batches.cpp',
  'initial_sizing.cpp', 'lease_granter.cpp', 'move_tracker.cpp', 'node_addresses.cpp', 'node_admin.cpp', 'policy_keeper.cpp',
  'upgrade.cpp',
)
module_needs = ['base', 'obs', 'catalog', 'io', 'peer', 'replica']
