// Suggests corrections for a misspelled command or option.
#pragma once

#include <span>
#include <string>

namespace CLI {
class App;
}

namespace esc::esctl {

// Returns a message with similar commands or options, or an empty string if the mistake is not a misspelling.
[[nodiscard]] std::string explain_mistyped(const CLI::App& root, std::span<char* const> arguments);

}  // namespace esc::esctl
