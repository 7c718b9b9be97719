module_sources = files('certificate_name.cpp', 'certificate_user.cpp', 'credential.cpp', 'crypto.cpp', 'ip_range.cpp', 'mechanism.cpp', 'node_access.cpp', 'plain.cpp', 'principal_rules.cpp', 'authorizer.cpp', 'acl.cpp', 'scram.cpp', 'signature.cpp', 'token.cpp', 'token_keys.cpp', 'user_group.cpp')
module_needs = ['base']
module_deps = [dep_crypto, dep_re2, dep_json]  # RE2 for principal mapping rules, JSON for tokens
