module_sources = files('catalog.cpp', 'configs.cpp', 'connector.cpp', 'feed.cpp', 'groups.cpp', 'kafka.cpp', 'kafka_link.cpp', 'link_pool.cpp', 'look_back.cpp',
  'membership.cpp', 'new_topic.cpp', 'points.cpp', 'produce.cpp', 'producers.cpp', 'read.cpp', 'sizes.cpp', 'transactions.cpp', 'trouble.cpp')
module_needs = ['base', 'wire', 'auth', 'tls', 'client', 'ops', 'async']
module_deps = [dep_fmt]
module_options = off_data_path
