project('eventstreamcore', 'cpp',
  version: '0.5.0-dev',
  license: 'Apache-2.0',
  meson_version: '>=1.0.0',
  default_options: ['cpp_std=none', 'warning_level=3', 'buildtype=debugoptimized', 'b_ndebug=false'])

compiler = meson.get_compiler('cpp')
# The cross build for arm64 is exempt, because Debian 12 has only a cross compiler of GCC 12.
if not meson.is_cross_build() and compiler.get_define('_GLIBCXX_RELEASE', prefix: '#include <version>').version_compare('<16')
  error('escd needs GCC 16 or newer, but the compiler uses an older C++ library. Put the g++ of GCC 16 first in PATH.')
endif
# Meson 1.0 (Debian 12) has no name for C++23 yet, so the flag is given by hand.
add_project_arguments(
  ['-std=c++23'] + compiler.get_supported_arguments('-Wconversion', '-Wshadow', '-Wno-interference-size', '-Wno-missing-field-initializers', '-fno-omit-frame-pointer'),
  language: 'cpp')
# With link-time optimization, g++ reports overflows in fmt and std::string that cannot happen. The compile steps keep these checks.
add_project_link_arguments(compiler.get_supported_link_arguments('-Wno-stringop-overflow', '-Wno-stringop-overread'), language: 'cpp')
if compiler.get_id() == 'clang'
  # As g++ understands -Wconversion.
  add_project_arguments('-Wno-sign-conversion', language: 'cpp')
endif
if get_option('unity') == 'on'
  # A module that is one file includes its sources by their whole paths. No program tells where it was built, and so
  # a compiler cache serves every clone.
  add_project_arguments('-ffile-prefix-map=' + meson.project_build_root() + '=.', language: 'cpp')
endif
# A libstdc++ that was configured for an old glibc, such as conda-forge's, measures the timeouts of condition variables with the
# wall clock. A step of that clock would then stall the threads that wait, or wake them too early.
add_project_arguments('-D_GLIBCXX_USE_PTHREAD_COND_CLOCKWAIT=1', language: 'cpp')
add_project_arguments('-DESC_VERSION="' + meson.project_version() + '"', language: 'cpp')

python = find_program('python3', version: '>=3.15')
include = include_directories('include')
threads = dependency('threads')
dep_isal = dependency('libisal')
dep_uring = dependency('liburing')
dep_hwloc = dependency('hwloc')
dep_jemalloc = dependency('jemalloc')
fmt_headers = dependency('fmt').partial_dependency(compile_args: true, includes: true)  # src/base makes dep_fmt from them
# Only the headers of toml++ are used, so that no exception crosses a shared library. Its assertions are off, because they abort on
# invalid input such as "[.a]", for which the parser has an error message.
dep_toml = declare_dependency(dependencies: dependency('tomlplusplus').partial_dependency(includes: true),
                              compile_args: '-DTOML_ASSERT(condition)=static_assert(true)')
dep_cli11 = dependency('CLI11')
dep_boost = dependency('boost', version: '>=1.74')  # headers: Beast and Asio
dep_json = dependency('nlohmann_json')  # headers only
dep_lz4 = dependency('liblz4')
dep_zstd = dependency('libzstd')
dep_zlib = dependency('zlib')
dep_crypto = dependency('libcrypto')
dep_ssl = dependency('libssl')
dep_curl = dependency('libcurl', version: '>=7.87')
dep_re2 = dependency('re2', static: true)  # another library in each Debian: inside, one package runs on 12 and 13
dep_snappy = compiler.find_library('snappy')
dep_gtest = dependency('gtest_main')
dep_gtest_nomain = dependency('gtest')
dep_benchmark = declare_dependency(dependencies: dependency('benchmark'),  # its macros use __COUNTER__
                                   compile_args: compiler.get_supported_arguments('-Wno-c2y-extensions'))

sanitized = get_option('b_sanitize') != 'none'
# Instrumented templates (GoogleTest's macros, Beast, fmt) are slow to optimise, so sanitizer builds optimise little test code.
quickly_built = sanitized ? ['optimization=0'] : []
# Code outside the data path gets less optimisation, which saves a third of its compile time. It takes no part in link-time
# optimisation, so that ccache keeps its machine code and a link does not generate it again.
off_data_path = ['b_lto=false', sanitized or get_option('optimization') == '0' ? 'optimization=0' : 'optimization=1']
# libFuzzer needs coverage counters in the code that it tests. All other code compiles and runs faster without them.
fuzzer_coverage = get_option('fuzz') ? ['-fsanitize=fuzzer-no-link'] : []

# The house, lowest floor first. Each src/<module>/meson.build sets module_sources (files),
# module_needs (names of modules below) and module_deps (external dependencies); module_options where it needs its own,
# module_private for what only its own sources may see, module_off_data_path for further sources that get less optimisation.
modules = [
  'base',
  'ring', 'topo', 'obs', 'migration',
  'raft', 'wire', 'logfmt', 'dedup', 'auth', 'pki', 'json',
  'flight', 'settings',
  'catalog',
  'io', 'sim', 'coord',
  'wal', 'store', 'peer', 'tls', 'client', 'txn', 'dpdk', 'host',
  'replica',
  'controller',
  'broker', 'ops',
  'shard', 'async', 'oauth',
  'async_client',
  'search', 'monitor', 'mirror',
  'http',
  'app',
]
# Sanitized code takes three times as long to compile with optimisation. That pays only for the modules in which the tests spend their time.
optimised_under_sanitizers = ['base', 'ring', 'raft', 'wire', 'logfmt', 'dedup', 'sim', 'coord', 'wal', 'store', 'peer',
                              'txn', 'replica', 'controller', 'broker', 'shard']
# The modules with coverage counters. A fuzz target for a small part of another module compiles that part itself.
fuzzed_modules = ['base', 'topo', 'migration', 'raft', 'wire', 'logfmt', 'dedup', 'auth', 'pki', 'json', 'settings', 'catalog', 'coord', 'store', 'peer', 'tls', 'search', 'app']
libraries = {}  # name -> declared dependency, with everything below it
foreach module : modules
  module_sources = []
  module_needs = []
  module_deps = []
  module_options = []
  module_private = []
  module_off_data_path = []
  subdir('src' / module)
  if module not in optimised_under_sanitizers
    module_options += quickly_built
  endif
  needs = []
  foreach need : module_needs
    needs += libraries[need]
  endforeach
  arguments = {'include_directories': include, 'cpp_args': module in fuzzed_modules ? fuzzer_coverage : [],
               'dependencies': needs + module_deps + module_private}
  parts = []
  if module_off_data_path.length() > 0
    parts += static_library('esc_' + module + '_off_data_path', module_off_data_path, kwargs: arguments, override_options: off_data_path)
  endif
  library = static_library('esc_' + module, module_sources, link_whole: parts, kwargs: arguments, override_options: module_options)
  libraries += {module: declare_dependency(link_with: library, include_directories: include,
                                           dependencies: needs + module_deps)}
endforeach

# Sanitizers bring their own allocator.
allocator = sanitized ? [] : [dep_jemalloc]

# Executables: tools/, perf/ and tests/ declare their own.
subdir('tools')
subdir('perf')
subdir('tests')

# The installed programs contain the C++ library, because servers have an older one. Shared libraries cannot see this copy, and use the system's.
own_runtime = ['-static-libstdc++', '-Wl,--exclude-libs,libstdc++.a']
if not get_option('debug')
  own_runtime += '-Wl,--strip-debug'  # the library may bring megabytes of debug information
endif
installed = {'install': true, 'link_args': sanitized ? [] : own_runtime}

# The programs sit at the top of the build directory.
executable('escd', escd_sources, dependencies: [libraries['app']] + allocator, kwargs: installed)
executable('esctl', esctl_sources,
           dependencies: [libraries['client'], libraries['flight'], libraries['json'], libraries['wal'], build_commit, dep_cli11, dep_fmt, dep_re2, threads],
           override_options: off_data_path, kwargs: installed)
executable('esc-bench', esc_bench_main, dependencies: [esc_bench_library, build_commit, dep_cli11],
           override_options: off_data_path, kwargs: installed)

executable('escsim', escsim_sources, dependencies: [escsim_library, dep_cli11] + allocator, override_options: off_data_path)
