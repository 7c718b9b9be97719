# Command-line executables.
completion_scripts = {}
foreach shell : ['bash', 'zsh', 'fish']
  completion_scripts += {shell: fs.read('package' / 'completion.' + shell)}
endforeach
esctl_sources = [configure_file(input: 'esctl/completion_scripts.cpp.in', output: 'completion_scripts.cpp', configuration: completion_scripts)]
esctl_sources += files(
  'esctl/acl_admin.cpp', 'esctl/acl_line.cpp', 'esctl/acl_words.cpp', 'esctl/administrator.cpp', 'esctl/canary.cpp',
  'esctl/certificate_authority.cpp', 'esctl/client.cpp', 'esctl/cluster_client.cpp', 'esctl/cluster_groups.cpp', 'esctl/cluster_line.cpp',
  'esctl/balance.cpp', 'esctl/cluster_placement.cpp', 'esctl/group_placement.cpp',
  'esctl/cluster_status.cpp', 'esctl/cluster_upgrade.cpp', 'esctl/command_line.cpp', 'esctl/config_admin.cpp', 'esctl/config_line.cpp',
  'esctl/connection_settings.cpp', 'esctl/context_admin.cpp', 'esctl/context_line.cpp', 'esctl/context_store.cpp', 'esctl/debug_bundle.cpp',
  'esctl/debug_line.cpp', 'esctl/dev.cpp', 'esctl/disk_view.cpp', 'esctl/drill.cpp', 'esctl/drill_check.cpp', 'esctl/drill_writer.cpp',
  'esctl/forecast.cpp', 'esctl/group_client.cpp', 'esctl/group_delete.cpp', 'esctl/group_line.cpp', 'esctl/group_list.cpp',
  'esctl/group_members.cpp', 'esctl/group_membership.cpp', 'esctl/group_reset.cpp', 'esctl/group_view.cpp', 'esctl/help_line.cpp',
  'esctl/interruption.cpp', 'esctl/json.cpp', 'esctl/leader_admin.cpp', 'esctl/line_reader.cpp', 'esctl/local_cluster.cpp',
  'esctl/local_line.cpp', 'esctl/main.cpp', 'esctl/mirror_admin.cpp', 'esctl/mirror_checks.cpp', 'esctl/mirror_client.cpp', 'esctl/mirror_line.cpp',
  'esctl/mirror_verify.cpp', 'esctl/mistyped.cpp', 'esctl/name_selection.cpp', 'esctl/node_admin.cpp',
  'esctl/node_diagnostics.cpp', 'esctl/node_line.cpp', 'esctl/node_status.cpp', 'esctl/offsets_client.cpp', 'esctl/offsets_file.cpp',
  'esctl/pace_view.cpp', 'esctl/password.cpp', 'esctl/places.cpp', 'esctl/ports.cpp', 'esctl/process.cpp', 'esctl/quota_admin.cpp',
  'esctl/quota_line.cpp', 'esctl/record_fetcher.cpp', 'esctl/record_format.cpp', 'esctl/record_input.cpp', 'esctl/record_line.cpp',
  'esctl/record_output.cpp', 'esctl/record_producer.cpp', 'esctl/secure.cpp', 'esctl/secure_certificates.cpp', 'esctl/secure_clients.cpp',
  'esctl/secure_files.cpp', 'esctl/secure_folder.cpp', 'esctl/secure_guide.cpp', 'esctl/secure_keys.cpp', 'esctl/secure_line.cpp',
  'esctl/secure_nodes.cpp', 'esctl/secure_plan.cpp', 'esctl/secure_probe.cpp', 'esctl/session.cpp',
  'esctl/slow_trace.cpp', 'esctl/slow_view.cpp', 'esctl/table.cpp',
  'esctl/tar_archive.cpp', 'esctl/terminal.cpp', 'esctl/topic_admin.cpp', 'esctl/topic_consume.cpp', 'esctl/topic_empty.cpp',
  'esctl/topic_line.cpp', 'esctl/topic_produce.cpp', 'esctl/topic_view.cpp', 'esctl/transaction_admin.cpp', 'esctl/transaction_line.cpp',
  'esctl/user_admin.cpp', 'esctl/user_import.cpp', 'esctl/user_line.cpp', 'esctl/wal_dump.cpp', 'esctl/wal_printer.cpp',
  'esctl/wal_verdict.cpp')

subdir('escsim')

subdir('package')
