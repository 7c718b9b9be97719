// The shell completion scripts in tools/package, which the build embeds.
#pragma once

namespace esc::esctl {

extern const char* const kBashCompletion;
extern const char* const kZshCompletion;
extern const char* const kFishCompletion;

}  // namespace esc::esctl
