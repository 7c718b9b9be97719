module_sources = files('topic_directory.cpp', 'configs.cpp', 'connector.cpp', 'feed.cpp', 'groups.cpp', 'kafka.cpp', 'kafka_link.cpp', 'link_pool.cpp', 'look_back.cpp',
  'consumer_membership.cpp', 'new_topic.cpp', 'placement.cpp', 'points.cpp', 'produce.cpp', 'producers.cpp', 'read.cpp', 'sizes.cpp', 'token_fetcher.cpp',
  'transactions.cpp', 'api_error.cpp')
module_needs = ['base', 'wire', 'auth', 'tls', 'client', 'ops', 'async']
module_deps = [dep_fmt, threads]
module_options = off_data_path
