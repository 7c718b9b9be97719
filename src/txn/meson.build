module_sources = files('coordinator.cpp', 'ends.cpp', 'requests.cpp', 'state.cpp')
module_needs = ['base', 'wire', 'dedup', 'coord']
