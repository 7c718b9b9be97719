module_sources = files('attention.cpp', 'cluster_summary.cpp', 'metrics_filter.cpp', 'permissions.cpp', 'state.cpp', 'survey.cpp')
module_needs = ['base', 'wire', 'obs', 'auth', 'json', 'client', 'ops', 'async', 'async_client']
module_deps = [dep_fmt]
module_options = off_data_path
