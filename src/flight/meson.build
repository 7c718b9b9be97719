module_sources = files('analysis.cpp', 'archive.cpp', 'budget_ledger.cpp', 'core_activity.cpp', 'core_recorder.cpp', 'metrics.cpp', 'names.cpp',
  'recorder.cpp',
  'report.cpp', 'sampler.cpp', 'scheduler.cpp', 'thinning.cpp')
module_needs = ['base', 'ring', 'obs']
module_deps = [threads]
