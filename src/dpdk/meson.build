# DPDK is linked from selected static archives, because its shared libraries differ between Debian releases and it has hundreds of drivers.
dpdk_wanted = get_option('dpdk').require(host_machine.cpu_family() == 'x86_64', error_message: 'escd supports DPDK only on x86-64')
dep_dpdk = dependency('libdpdk', version: '>=22.11', required: dpdk_wanted)
module_needs = ['base', 'io']
module_sources = files('absent.cpp')
if dep_dpdk.found()
  archives = {}
  foreach kind, names : {'drivers': ['bus_pci', 'bus_vdev', 'mempool_ring', 'net_af_packet', 'net_iavf'],
                         'libraries': ['common_iavf', 'security', 'cryptodev', 'hash', 'rcu', 'ethdev', 'meter', 'net', 'mbuf', 'mempool', 'ring',
                                       'pci', 'eal', 'telemetry', 'kvargs', 'argparse', 'log']}
    found = []
    foreach name : names
      archive = dep_dpdk.get_variable(pkgconfig: 'libdir') / 'librte_' + name + '.a'
      if import('fs').exists(archive)  # the set of archives depends on the DPDK release
        found += archive
      endif
    endforeach
    archives += {kind: found}
  endforeach
  # Drivers register themselves, so they are linked whole. The libraries supply only the symbols that are needed.
  linked = custom_target(
    'dpdk_linked', input: 'archives.ld', output: 'linked.o',
    command: [find_program('ld'), '--relocatable', '--script', '@INPUT@', '-o', '@OUTPUT@', '--undefined=rte_eal_init', '--undefined=rte_flow_create',
              '--whole-archive', archives['drivers'], '--no-whole-archive', '--start-group', archives['libraries'], '--end-group'])
  # The section of constructors must become plain data. mold takes any section of the type INIT_ARRAY for the program's own
  # .init_array, and the program then runs none of its static constructors.
  module_sources = files('device.cpp', 'port.cpp') + custom_target(
    'dpdk_archives', input: linked, output: 'archives.o',
    command: [find_program('objcopy'), '--rename-section', 'escd_dpdk_init_array=escd_dpdk_constructors,alloc,load,data,contents',
              '@INPUT@', '@OUTPUT@'])
  module_deps = [dependency('numa'), dependency('libbsd', required: false), threads]
  # Omit DPDK's -march flag, because the whole program may use template instantiations from these sources. Only DPDK's memcpy
  # needs the flag, and this module does not call it.
  directories = run_command('pkg-config', '--cflags-only-I', 'libdpdk', check: true).stdout()
  module_private = [declare_dependency(compile_args: (' ' + directories).replace(' -I', ' -isystem').split() +
                                                     ['-include', 'rte_config.h', '-D_RTE_MEMCPY_X86_64_H_', '-Drte_memcpy=__builtin_memcpy'])]
  module_options = ['unity=off']
endif
