// The thread pool of the epoll backend.
#include <fcntl.h>
#include <sys/stat.h>

#include "fixtures.h"

namespace esc::io::test {
namespace {

using DiskThreadsCalls = EpollDiskCallsTest;

TEST_F(DiskThreadsCalls, a_loop_that_cannot_start_a_thread_runs_the_request_itself) {
  DiskOp op{.kind = DiskOp::Kind::make_dir, .path = path.c_str()};
  EXPECT_EQ(run_op(*loop, op).os_error, 0);
  EXPECT_EQ(seam.take({"pthread_create", "mkdir", "write"}),
            calls({{"pthread_create"}, {"mkdir", path, 0750}, {"write", "anon_inode:[eventfd]", 8}}));
}

TEST_F(DiskThreadsCalls, a_missing_descriptor_is_reported) {
  seam.fail("eventfd", EMFILE);
  expect_failure(KernelLoop::create(loop->options()), Errc::no_space, EMFILE, "RLIMIT_NOFILE");
}

// Opening a FIFO for reading blocks until the FIFO has a writer.
TEST(DiskThreads, blocked_requests_do_not_delay_other_kinds_of_work) {
  const TemporaryDirectory directory;
  const std::string fifo = directory / "fifo";
  const std::string wal = directory / "wal";
  ASSERT_EQ(::mkfifo(fifo.c_str(), 0600), 0);
  const auto loop = make_loop({.backend = Backend::epoll});
  std::array<DiskOp, 40> blocked;
  for (DiskOp& op : blocked) {
    op = {.kind = DiskOp::Kind::open, .path = fifo.c_str(), .done = [](DiskOp& done) {
            ::close(done.file.fd);
          }};
    loop->submit(op);
  }
  DiskOp open{.kind = DiskOp::Kind::open,
              .flags = {.write = true, .create = true, .direct_dsync = true},
              .path = wal.c_str()};
  const AlignedBytes block(kBlockBytes);
  DiskOp write{.kind = DiskOp::Kind::write, .file = run_op(*loop, open).file, .buffer = block.span()};
  EXPECT_EQ(run_op(*loop, write).transferred, kBlockBytes);
  EXPECT_EQ(loop->disk_ops_in_flight(), blocked.size());
  const int writer = ::open(fifo.c_str(), O_RDWR | O_CLOEXEC);
  EXPECT_TRUE(run_until(*loop, [&] { return loop->disk_ops_in_flight() == 0; }));
  ::close(writer);
  ::close(open.file.fd);
}

}  // namespace
}  // namespace esc::io::test
