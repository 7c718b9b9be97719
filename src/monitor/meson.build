module_sources = files('attention.cpp', 'chart_data.cpp', 'cluster_summary.cpp', 'http_address.cpp', 'load_meter.cpp', 'metrics_filter.cpp', 'permissions.cpp',
  'mirror_json.cpp', 'mirror_metrics.cpp', 'placement_json.cpp', 'series.cpp', 'state.cpp', 'survey.cpp')
module_needs = ['base', 'wire', 'obs', 'auth', 'json', 'client', 'ops', 'async', 'async_client']
module_deps = [dep_fmt]
module_options = off_data_path
