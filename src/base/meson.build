module_sources = files('assert.cpp', 'base64.cpp', 'crc32c.cpp', 'moment.cpp', 'name_patterns.cpp', 'bug_injection.cpp', 'point.cpp', 'prng.cpp', 'quantity.cpp', 'result.cpp', 'saved_text.cpp', 'sorting.cpp',
  'text.cpp')
module_deps = [dep_isal]
