module_sources = files('cgroup.cpp', 'core_kinds.cpp', 'cpu_set.cpp', 'device.cpp', 'interrupts.cpp', 'isolation.cpp', 'placement.cpp', 'placement_format.cpp',
                       'topology.cpp', 'topology_reader.cpp', 'unused.cpp')
module_needs = ['base']
module_deps = [dep_hwloc, dep_fmt]
module_options = off_data_path
