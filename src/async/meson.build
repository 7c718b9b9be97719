module_sources = files('alarm.cpp', 'turns.cpp')
module_needs = ['base', 'ops']
module_options = off_data_path
