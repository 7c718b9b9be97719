module_sources = files('descriptors.cpp', 'finding.cpp', 'hardware_checks.cpp', 'machine_facts.cpp', 'requirements.cpp',
                       'machine.cpp', 'kernel_values.cpp', 'network_card.cpp', 'service_files.cpp',
                       'plan_builder.cpp', 'plan_cpu.cpp', 'plan_disk.cpp', 'plan_interrupts.cpp', 'plan_network.cpp', 'tuning_plan.cpp',
                       'fixed_settings.cpp', 'journal.cpp', 'tuner.cpp', 'probes.cpp', 'verify.cpp', 'tuning_report.cpp')
module_needs = ['base', 'topo', 'json', 'io']
module_deps = [dep_fmt, dep_zlib, threads]
module_options = off_data_path
