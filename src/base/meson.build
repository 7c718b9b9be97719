module_sources = files('assert.cpp', 'crc32c.cpp', 'moment.cpp', 'planted.cpp', 'point.cpp', 'prng.cpp', 'quantity.cpp', 'result.cpp', 'saved_text.cpp', 'text.cpp')
module_deps = [dep_isal]
