module_sources = files('clock.cpp', 'datagrams.cpp', 'disk.cpp', 'file_image.cpp', 'file_system.cpp', 'files.cpp', 'loop.cpp', 'network.cpp', 'transport.cpp')
module_needs = ['base', 'io']
