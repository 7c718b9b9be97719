#include "esc/base/bug_injection.h"

const bool esc::kBugInjectionEnabled = false;
