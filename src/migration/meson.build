module_sources = files('checkpoint.cpp')
module_needs = ['base']
