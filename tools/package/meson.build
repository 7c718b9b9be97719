# The files that `meson install` installs in addition to the programs. tools/package/build turns them into the Debian package.
places = {'bindir': get_option('prefix') / get_option('bindir'), 'sysconfdir': get_option('prefix') / get_option('sysconfdir')}
unit_directory = get_option('prefix') / 'lib' / 'systemd' / 'system'
configure_file(input: 'escd.service.in', output: 'escd.service', configuration: places, install_dir: unit_directory)
configure_file(input: 'escd-tune.service.in', output: 'escd-tune.service', configuration: places, install_dir: unit_directory)
install_data('escd.conf', install_dir: get_option('prefix') / 'lib' / 'sysusers.d')
# The script never overwrites an existing configuration file.
meson.add_install_script('install_config', meson.current_source_dir() / 'escd.toml', places['sysconfdir'] / 'escd' / 'escd.toml')

documents = get_option('datadir') / 'doc' / 'escd'
install_data('copyright', install_dir: documents)
install_data('../../CHANGELOG.md', install_dir: documents)
install_data('kernel-bypass.conf', install_dir: get_option('datadir') / 'escd')
install_subdir('monitoring', install_dir: get_option('datadir') / 'escd')
install_subdir('../../docs', install_dir: documents, strip_directory: true, exclude_directories: ['man', 'decisions'])

completions = get_option('datadir') / 'bash-completion' / 'completions'
install_data('completion.bash', rename: 'esctl', install_dir: completions)
foreach program : ['escd', 'esc-bench']
  install_symlink(program, pointing_to: 'esctl', install_dir: completions)
endforeach
install_data('completion.zsh', rename: '_escd', install_dir: get_option('datadir') / 'zsh' / 'vendor-completions')
fish_completions = get_option('datadir') / 'fish' / 'vendor_completions.d'
install_data('completion.fish', rename: 'escd.fish', install_dir: fish_completions)
foreach program : ['esctl', 'esc-bench']
  install_symlink(program + '.fish', pointing_to: 'escd.fish', install_dir: fish_completions)
endforeach

# The programs build without go-md2man. The manual page targets always exist, because `tools/install_deps package` may install
# go-md2man after Meson has read this file.
manuals = []
foreach page : ['escd.8', 'escd.toml.5', 'esctl.1', 'esc-bench.1']
  manuals += custom_target(page, input: meson.project_source_root() / 'docs' / 'man' / page + '.md', output: page,
                           command: [files('manual'), '@INPUT@', '@OUTPUT@'], install: true,
                           install_dir: get_option('mandir') / 'man' + page.substring(-1),
                           build_by_default: find_program('go-md2man', required: false).found())
endforeach
alias_target('manuals', manuals)
