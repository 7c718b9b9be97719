// Lets a command finish its current step after SIGINT, SIGTERM or SIGHUP.
#pragma once

namespace esc::esctl {

// Makes the first signal set interrupted() and fail a blocked system call with EINTR. A second signal ends
// the program immediately.
void defer_interruption();
[[nodiscard]] bool interrupted();
// Raises the deferred signal with its default action, so that the parent process sees it.
void exit_if_interrupted();

}  // namespace esc::esctl
