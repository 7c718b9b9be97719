module_sources = files('histogram.cpp', 'http_usage.cpp', 'line_format.cpp', 'log.cpp', 'metrics.cpp', 'recent_log.cpp', 'short_histogram.cpp')
module_needs = ['base']
