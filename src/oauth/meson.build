module_sources = files('discovery.cpp', 'issuer.cpp', 'issuers.cpp')
module_needs = ['base', 'obs', 'auth', 'pki', 'json', 'io', 'broker', 'ops']
module_deps = [threads]
module_options = off_data_path
