# The tuning profiles are embedded in the binary. fs.read triggers a rebuild when one changes.
fs = import('fs')
profile_texts = {}
foreach profile : ['laptop', 'ci', 'throughput', 'latency']
  profile_texts += {profile: fs.read(meson.project_source_root() / 'tuning' / profile + '.toml')}
endforeach
config_profiles = configure_file(input: 'config_profiles.cpp.in', output: 'config_profiles.cpp',
                                 configuration: profile_texts)
# The commit id for --version, esc_build_info and the simulator. It is a separate library, so a new commit recompiles only one file.
build_commit_source = vcs_tag(command: ['git', 'describe', '--always', '--dirty'], fallback: 'unknown',
                              input: 'build_commit.cpp.in', output: 'build_commit.cpp')
build_commit = declare_dependency(link_with: static_library('esc_commit', build_commit_source, include_directories: include))
module_sources = [config_profiles] + files(
  'certificate_files.cpp', 'changed_settings.cpp', 'config_cli.cpp', 'config_cluster.cpp', 'config_environment.cpp', 'config_key.cpp', 'config_keys.cpp', 'config_listeners.cpp', 'config_load.cpp', 'config_oauth.cpp', 'config_toml.cpp', 'config_tuning_keys.cpp', 'config_validate.cpp',
  'config_value.cpp', 'data_directory.cpp', 'disk_record.cpp', 'doctor.cpp', 'first_start.cpp',
  'forced_start.cpp', 'http_access.cpp', 'identity_file.cpp', 'datagram_path.cpp', 'listener_certificates.cpp', 'listener_security.cpp', 'listening.cpp', 'authentication.cpp', 'module_options.cpp', 'node.cpp', 'node_inspector.cpp', 'node_parts.cpp', 'own_address.cpp',
  'capacity.cpp', 'preflight.cpp', 'readiness_check.cpp', 'service_manager.cpp', 'thread_memory.cpp', 'drift_monitor.cpp', 'tune.cpp', 'tuning_target.cpp')
module_needs = ['base', 'topo', 'obs', 'auth', 'settings', 'catalog', 'io', 'dpdk', 'host', 'client', 'tls', 'replica', 'ops', 'oauth', 'monitor', 'mirror', 'http', 'shard']
module_deps = [build_commit, dep_fmt, dep_toml, dep_cli11]
module_options = off_data_path
escd_sources = files('main.cpp', 'no_bug_injection.cpp')
