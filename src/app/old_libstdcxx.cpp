// Lets escd run with the libstdc++ of RHEL 9, which comes from GCC 11.
//
// GCC 12 gave this function a new symbol version (GLIBCXX_3.4.30), so that a thread can be canceled while it
// waits. escd needs nothing else from that version, and a definition in the program takes precedence over the
// library's.
#include <pthread.h>

#include <condition_variable>
#include <mutex>

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): the library's name is reserved
void std::condition_variable::wait(std::unique_lock<std::mutex>& lock) {
  ::pthread_cond_wait(native_handle(), lock.mutex()->native_handle());
}
