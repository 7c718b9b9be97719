test_sources = files('acl_words_test.cpp', 'certificate_authority_test.cpp', 'forecast_test.cpp', 'offsets_file_test.cpp',
                     'mirror_checks_test.cpp',
                     'password_test.cpp', 'record_pipe_test.cpp', 'record_text_test.cpp', 'secure_folder_test.cpp', 'secure_plan_test.cpp', 'table_test.cpp')
