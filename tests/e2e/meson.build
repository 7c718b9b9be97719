# The programs that tests/e2e/run needs beside escd and esctl. The librdkafka client is left out where the library is not installed.
e2e_programs = [shared_library('wall_clock', 'wall_clock.cpp', override_options: ['b_sanitize=none', 'b_coverage=false'])]
dep_rdkafka = dependency('rdkafka++', required: false)
if dep_rdkafka.found()
  e2e_programs += executable('rdkafka_client', 'rdkafka_client.cpp', dependencies: [dep_rdkafka], override_options: quickly_built)
endif
alias_target('e2e-programs', e2e_programs)
