// The threads that resolve host names, and what NameResolver keeps when they fail.
#include <netdb.h>
#include <pthread.h>
#include <sched.h>

#include "fixtures.h"

namespace esc::io::test {
namespace {

struct NameBookCalls : NetCallsTest {
  NameBookCalls() {
    seam.advance_clock(0);
    seam.resolve("node.test", {"127.0.0.1"});
  }

  // Connects after `pause`. Returns Errc::ok, or the reason why the connection was closed.
  Errc connect_after(Nanos pause) {
    seam.advance_clock(pause);
    loop->poll(0);
    Recorder events(*loop);
    events.id = loop->connect("node.test", port, events).value();
    EXPECT_TRUE(poll_until([&] { return events.connected + events.closed > 0; }));
    if (events.closed > 0) return events.reason;
    close(events);
    return Errc::ok;
  }
};

TEST_F(NameBookCalls, an_answer_is_reused_for_one_second) {
  EXPECT_EQ(connect_after(0), Errc::ok);
  EXPECT_EQ(connect_after(999 * kMillisecond), Errc::ok);
  EXPECT_EQ(seam.count("getaddrinfo"), 1);
  EXPECT_EQ(connect_after(kMillisecond), Errc::ok);
  EXPECT_EQ(seam.count("getaddrinfo"), 2);
}

TEST_F(NameBookCalls, known_addresses_outlast_a_failure_of_the_name_server_but_not_the_name) {
  EXPECT_EQ(connect_after(0), Errc::ok);
  for (const int error : {EAI_AGAIN, EAI_FAIL, EAI_MEMORY, EAI_SYSTEM}) {
    seam.answer("getaddrinfo", error);
    EXPECT_EQ(connect_after(kSecond), Errc::ok) << ::gai_strerror(error);
  }
  seam.answer("getaddrinfo", EAI_NONAME);
  EXPECT_EQ(connect_after(kSecond), Errc::not_found);
}

TEST_F(NameBookCalls, a_thread_that_cannot_start_fails_a_connection_only_if_no_address_is_known) {
  for (const int error : {EAGAIN, EINVAL, EPERM}) {
    seam.fail("pthread_create", error);
    EXPECT_EQ(connect_after(0), Errc::busy) << std::strerror(error);
  }
  EXPECT_EQ(connect_after(0), Errc::ok);
  seam.fail("pthread_create", EAGAIN);
  EXPECT_EQ(connect_after(kSecond), Errc::ok);
}

TEST_F(NameBookCalls, the_thread_is_detached_and_runs_on_the_cpus_of_the_workers) {
  seam.replace("pthread_create", [](const Call& call) {
    int state = 0;
    cpu_set_t cpus;
    ::pthread_attr_getdetachstate(call.pointer<pthread_attr_t>(1), &state);
    ::pthread_attr_getaffinity_np(call.pointer<pthread_attr_t>(1), sizeof cpus, &cpus);
    EXPECT_EQ(state, PTHREAD_CREATE_DETACHED);
    EXPECT_TRUE(CPU_COUNT(&cpus) == 1 && CPU_ISSET(3, &cpus));
    return -EINVAL;  // this machine may lack that CPU
  });
  LoopOptions options = small_loop();
  options.worker_cpus = {3};
  Recorder events(*loop);
  EXPECT_TRUE(make_loop(options)->connect("node.test", port, events));
}

}  // namespace
}  // namespace esc::io::test
