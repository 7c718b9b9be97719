module_sources = files('condition.cpp', 'scan_throttle.cpp', 'records.cpp', 'walk.cpp')
module_needs = ['base', 'wire', 'obs', 'json', 'async', 'async_client']
module_deps = [dep_fmt]
module_options = off_data_path
