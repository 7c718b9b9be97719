module_sources = files('assert.cpp', 'base64.cpp', 'crc32c.cpp', 'host_port.cpp', 'moment.cpp', 'name_patterns.cpp', 'bug_injection.cpp', 'point.cpp', 'prng.cpp', 'quantity.cpp', 'result.cpp', 'saved_text.cpp', 'sorting.cpp',
  'text.cpp')
# fmt is a library of its own, so that it is compiled once and not with every edit of this module.
dep_fmt = declare_dependency(
  link_with: static_library('esc_fmt', 'fmt_library.cpp', dependencies: fmt_headers, override_options: ['b_lto=false', 'warning_level=1']),
  dependencies: fmt_headers)
module_deps = [dep_isal, dep_crypto, dep_fmt]
module_private = [dep_boost]
