module_sources = files('identity.cpp', 'key_store.cpp', 'pkcs12.cpp')
module_needs = ['base']
module_deps = [dep_ssl, dep_crypto]
module_options = off_data_path
