// The probe that decides whether a node can use io_uring.
#include <liburing.h>

#include "fixtures.h"

namespace esc::io::test {
namespace {

struct UringProbeCalls : CallsTest {
  static void expect_lack(const std::string& part) {
    const Status status = KernelLoop::probe_io_uring();
    ASSERT_FALSE(status) << part;
    EXPECT_TRUE(status.error().message.contains(part)) << status.error().message;
  }
};

TEST_F(UringProbeCalls, a_kernel_with_an_old_version_number_passes) {
  report_kernel("5.14.0-503.el9.x86_64", kAlways);
  EXPECT_TRUE(KernelLoop::probe_io_uring());
  EXPECT_EQ(seam.count("socketpair"), 1);
  EXPECT_EQ(seam.count("RECV_MULTISHOT"), 1);
}

TEST_F(UringProbeCalls, each_blocked_system_call_is_found) {
  seam.fail("io_uring_queue_init_params", ENOSYS);
  expect_lack("seccomp");
  seam.fail("io_uring_get_probe_ring", EPERM);
  expect_lack("io_uring");
  seam.fail("io_uring_submit_and_get_events", EPERM);
  expect_lack("seccomp");
  seam.fail("socketpair", EMFILE);
  expect_lack("RLIMIT_NOFILE");
}

TEST_F(UringProbeCalls, each_missing_feature_is_named) {
  seam.replace("io_uring_get_probe_ring", [](const Call& call) {
    io_uring_probe* const probe = io_uring_get_probe_ring(call.pointer<io_uring>(0));
    probe->ops[IORING_OP_MKDIRAT].flags = 0;
    return reinterpret_cast<long>(probe);
  });
  expect_lack("opcode 37");
  seam.fail("io_uring_register_buf_ring", EINVAL);
  expect_lack("buffer rings");
  seam.fail("RECV_MULTISHOT", EINVAL);
  expect_lack("multishot receives");
  seam.fail("write", EPIPE);  // the probe does not wait for a receive that never completes
  expect_lack("multishot receives");
}

}  // namespace
}  // namespace esc::io::test
