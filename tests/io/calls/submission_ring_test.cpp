// How SubmissionRing sets up and enters its io_uring, and what it does when the kernel rejects that.
#include <liburing.h>
#include <sys/resource.h>
#include <sys/utsname.h>

#include "fixtures.h"

namespace esc::io::test {
namespace {

struct SubmissionRingCalls : LoopCallsTest {
  static constexpr unsigned kNoIowaitFeature = 1u << 17;  // IORING_FEAT_NO_IOWAIT
  static constexpr unsigned kNoIowaitFlag = 1u << 7;      // IORING_ENTER_NO_IOWAIT

  // The next ring reports these features in addition, and lacks those.
  void change_features(unsigned added, unsigned removed) {
    seam.replace("io_uring_queue_init_params", [=](const Call& call) {
      auto* const params = call.pointer<io_uring_params>(2);
      const int result =
          io_uring_queue_init_params(static_cast<unsigned>(call.raw[0]), call.pointer<io_uring>(1), params);
      params->features = (params->features | added) & ~removed;
      return result;
    });
  }
  void expect_setup_failure(int error, Errc code, const std::string& advice) {
    seam.fail("io_uring_queue_init_params", error);
    expect_failure(KernelLoop::create(small_loop()), code, error, advice);
  }
  void submit_make_dir(DiskOp& op) {
    op = {.kind = DiskOp::Kind::make_dir, .path = directory.c_str(), .done = [](DiskOp&) {}};
    loop->submit(op);
  }
  void expect_all_done() {
    EXPECT_TRUE(poll_until([&] { return loop->disk_ops_in_flight() == 0; }));
  }
};

TEST_F(SubmissionRingCalls, the_ring_starts_disabled_and_the_first_poll_enables_it) {
  LoopOptions options = small_loop();
  options.worker_threads_max = 5;
  options.worker_cpus = {0, 2};
  auto other = make_loop(options);
  constexpr unsigned kFlags = IORING_SETUP_R_DISABLED | IORING_SETUP_SINGLE_ISSUER |
                              IORING_SETUP_DEFER_TASKRUN | IORING_SETUP_TASKRUN_FLAG |
                              IORING_SETUP_SUBMIT_ALL | IORING_SETUP_CQSIZE;
  EXPECT_EQ(
      seam.take({"io_uring_queue_init_params", "io_uring_register_buffers_sparse", "io_uring_register"}),
      calls({{"io_uring_queue_init_params", 16, 64, kFlags}, {"io_uring_register_buffers_sparse", 16}}));
  other->poll(0);
  EXPECT_TRUE(seam.take().starts_with(calls({{"io_uring_register", IORING_REGISTER_ENABLE_RINGS},
                                             {"io_uring_register_ring_fd"},
                                             {"io_uring_register_iowq_max_workers", 5, 5},
                                             {"io_uring_register_iowq_aff", 0b101}})));
  seam.fail("io_uring_register_sync_cancel", ETIME);
  other.reset();
  EXPECT_TRUE(seam.take().starts_with(
      calls({{"io_uring_register_sync_cancel", IORING_ASYNC_CANCEL_ANY | IORING_ASYNC_CANCEL_ALL}})));
}

TEST_F(SubmissionRingCalls, each_error_of_the_setup_has_its_own_advice) {
  expect_setup_failure(EINVAL, Errc::unsupported, "upgrade the kernel");
  expect_setup_failure(EPERM, Errc::unsupported, "kernel.io_uring_disabled");
  expect_setup_failure(EACCES, Errc::unsupported, "kernel.io_uring_disabled");
  expect_setup_failure(ENOMEM, Errc::no_space, "RLIMIT_MEMLOCK");
  expect_setup_failure(EMFILE, Errc::no_space, "RLIMIT_NOFILE");
  expect_setup_failure(ENFILE, Errc::no_space, "RLIMIT_NOFILE");
  expect_setup_failure(EOVERFLOW, Errc::io_error, "io_uring_setup failed");
  expect_setup_failure(ENOSYS, Errc::unsupported, "seccomp");
  expect_setup_failure(ENOSYS, Errc::unsupported, "upgrade the kernel");
}

TEST_F(SubmissionRingCalls, a_ring_that_lacks_a_required_feature_is_closed_again) {
  for (const unsigned feature :
       {IORING_FEAT_NODROP, IORING_FEAT_EXT_ARG, IORING_FEAT_SUBMIT_STABLE, IORING_FEAT_CQE_SKIP}) {
    change_features(0, feature);
    expect_failure(KernelLoop::create(small_loop()), Errc::unsupported, EINVAL, "Linux 6.1");
  }
  seam.fail("io_uring_get_probe_ring", EINVAL);
  expect_failure(KernelLoop::create(small_loop()), Errc::unsupported, EINVAL, "Linux 6.1");
}

TEST_F(SubmissionRingCalls, the_loop_works_without_each_optional_registration) {
  const AlignedBytes bytes(kBlockBytes);
  const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  LoopOptions options = small_loop();
  options.worker_cpus = {0};
  for (const std::string name :
       {"io_uring_register_buffers_sparse", "io_uring_register_buffers_update_tag",
        "io_uring_register_ring_fd", "io_uring_register_iowq_max_workers", "io_uring_register_iowq_aff"}) {
    for (const int error : {ENOMEM, EINVAL}) {
      seam.fail(name, error);
      restart(options);
      loop->register_memory(bytes.span());
      DiskOp write{.kind = DiskOp::Kind::write, .file = {fd}, .buffer = bytes.span()};
      EXPECT_EQ(run_op(*loop, write).os_error, 0) << name;
      EXPECT_EQ(seam.count("WRITE_FIXED"), name.contains("buffers") ? 0 : 1) << name;
    }
  }
  ::close(fd);
}

TEST_F(SubmissionRingCalls, network_cards_are_not_polled_before_linux_6_11) {
  report_kernel("6.10.3", kAlways);
  EXPECT_FALSE(KernelLoop::kernel_polls_cards());
  EXPECT_EQ(seam.count("io_uring_register"), 0);
}

TEST_F(SubmissionRingCalls, network_cards_are_not_polled_if_the_version_is_unknown) {
  seam.fail("uname", EPERM);
  EXPECT_FALSE(KernelLoop::kernel_polls_cards());
}

TEST_F(SubmissionRingCalls, each_rejected_buffer_ring_is_reported) {
  int position = 0;
  for (const int error : {EINVAL, ENOMEM, EEXIST}) {
    seam.fail("io_uring_register_buf_ring", error, {.skip = position++});
    expect_failure(KernelLoop::create(small_loop()), Errc::unsupported, error, "receive buffers");
  }
}

TEST_F(SubmissionRingCalls, polling_network_cards_depends_on_the_answer_of_the_kernel) {
  report_kernel("6.11.0", kAlways);
  seam.answer("io_uring_register", 0);
  EXPECT_TRUE(KernelLoop::kernel_polls_cards());
  EXPECT_EQ(seam.take({"io_uring_register"}),
            calls({{"io_uring_register", 27, 1}}));  // IORING_REGISTER_NAPI, 1 us
  for (const int error : {EINVAL, EOPNOTSUPP}) {
    seam.fail("io_uring_register", error);
    EXPECT_FALSE(KernelLoop::kernel_polls_cards());
  }
}

TEST_F(SubmissionRingCalls, an_idle_poll_makes_no_system_call) {
  loop->poll(0);
  EXPECT_EQ(seam.count("io_uring_submit_and_get_events"), 0);
  EXPECT_EQ(seam.take(), "");
}

TEST_F(SubmissionRingCalls, only_a_wait_for_the_disk_counts_as_iowait) {
  constexpr unsigned kWait = IORING_ENTER_GETEVENTS | IORING_ENTER_EXT_ARG;
  seam.advance_clock(0);
  const auto wait = [&](Nanos time) {
    loop->poll(loop->now() + time);
    return seam.take({"io_uring_enter2", "io_uring_submit"});
  };
  change_features(kNoIowaitFeature, 0);
  restart(small_loop());
  for (const int error : {ETIME, EINTR, EAGAIN, EBUSY}) {
    seam.fail("io_uring_enter2", error);
    EXPECT_EQ(wait(kSecond), calls({{"io_uring_enter2", 0, 1, kWait | kNoIowaitFlag, 100 * kMillisecond}}));
  }
  DiskOp op;
  submit_make_dir(op);
  EXPECT_EQ(wait(kMillisecond), calls({{"io_uring_enter2", 1, 1, kWait, kMillisecond}}));
  expect_all_done();
  change_features(0, kNoIowaitFeature);
  restart(small_loop());
  EXPECT_EQ(wait(kMillisecond), calls({{"io_uring_enter2", 0, 1, kWait, kMillisecond}}));
}

TEST_F(SubmissionRingCalls, a_transient_error_of_the_submission_neither_loses_nor_repeats_a_request) {
  seam.advance_clock(0);
  for (const int error : {EINTR, EAGAIN, EBUSY}) {
    seam.forget();
    for (const char* name : {"io_uring_submit", "io_uring_submit_and_get_events", "io_uring_enter2"})
      seam.fail(name, error);
    DiskOp op;
    submit_make_dir(op);
    loop->flush();
    loop->poll(0);
    loop->poll(loop->now() + kMillisecond);
    EXPECT_TRUE(op.in_flight);
    expect_all_done();
    EXPECT_EQ(seam.count("MKDIRAT"), 1);
  }
}

TEST_F(SubmissionRingCalls, a_full_submission_queue_is_submitted_until_the_kernel_takes_it) {
  seam.fail("io_uring_submit", EAGAIN, {.times = 3});
  std::array<DiskOp, 17> ops;
  for (DiskOp& op : ops) submit_make_dir(op);
  EXPECT_EQ(seam.count("io_uring_submit"), 4);
  expect_all_done();
  EXPECT_EQ(seam.count("MKDIRAT"), 17);
}

TEST_F(SubmissionRingCalls, an_error_after_which_completions_may_be_lost_aborts_the_process) {
  const auto flush_with = [&](const char* name, int error) {
    const rlimit no_core{};
    ::setrlimit(RLIMIT_CORE, &no_core);
    seam.fail(name, error);
    make_loop(small_loop())->flush();
  };
  for (const int error : {EBADR, EBADF, EBADFD, EEXIST, EINVAL, ENXIO, EOPNOTSUPP})
    EXPECT_DEATH(flush_with("io_uring_submit", error), "completions may be lost") << std::strerror(error);
  EXPECT_DEATH(flush_with("io_uring_register", EBADFD), "cannot enable the io_uring");
}

}  // namespace
}  // namespace esc::io::test
