module_sources = files('alarm.cpp', 'semaphore.cpp')
module_needs = ['base', 'ops']
module_options = off_data_path
