#include "esc/base/bug_injection.h"

// The default. The symbol is weak, so that a program can define its own value.
[[gnu::weak]] extern const bool esc::kBugInjectionEnabled = true;
