// The requests that DiskEngine submits, and what it does with their results.
#include <fcntl.h>
#include <liburing.h>

#include "fixtures.h"

namespace esc::io::test {
namespace {

struct DiskEngineCalls : LoopCallsTest {
  using Kind = DiskOp::Kind;
  static constexpr int kDontCache = 0x80;  // RWF_DONTCACHE
  static constexpr int kDirectoryFlags = O_RDONLY | O_DIRECTORY | O_CLOEXEC;

  DiskEngineCalls() { file = open(path, {.write = true, .create = true}); }
  ~DiskEngineCalls() override {
    for (const int fd : opened) ::close(fd);
    EXPECT_EQ(loop->disk_ops_in_flight() + loop->disk_writes_in_flight(), 0u);
    EXPECT_EQ(loop->oldest_log_write(), 0);
  }

  DiskOp run(DiskOp op) { return run_op(*loop, op); }
  FileHandle open(const std::string& name, OpenFlags flags) {
    const DiskOp op = run({.kind = Kind::open, .flags = flags, .path = name.c_str()});
    opened.push_back(op.file.fd);
    seam.forget();
    return op.file;
  }
  void expect_success(const DiskOp& op, const std::string& expected_calls) {
    EXPECT_EQ(run(op).os_error, 0);
    EXPECT_EQ(seam.take(), expected_calls);
  }
  // The operation reports each error and makes `name` only once.
  void expect_reported(const DiskOp& op, const std::string& name, Errors errors) {
    for (const int error : errors) {
      SCOPED_TRACE(name + ": " + std::strerror(error));
      const std::uint64_t errors_before = loop->stats().disk_errors;
      seam.forget();
      seam.fail(name, error);
      const DiskOp done = run(op);
      EXPECT_EQ(to_string(done.error), to_string(expected_code(error)));
      EXPECT_EQ(done.os_error, error);
      EXPECT_EQ(seam.count(name), 1);
      EXPECT_EQ(loop->stats().disk_errors, errors_before + 1);
    }
  }
  void expect_repeated_after_eintr(const DiskOp& op, const std::string& name) {
    seam.forget();
    seam.fail(name, EINTR, {.times = 2});
    const DiskOp done = run(op);
    EXPECT_EQ(done.os_error, 0) << name;
    EXPECT_EQ(seam.count(name), 3) << name;
    if (op.kind == Kind::open && done.os_error == 0) opened.push_back(done.file.fd);
  }
  void restart_with_ftruncate(bool supported) {
    seam.replace("io_uring_get_probe_ring", [supported](const Call& call) {
      io_uring_probe* const probe = io_uring_get_probe_ring(call.pointer<io_uring>(0));
      probe->last_op = 55;
      probe->ops[55].flags = supported ? IO_URING_OP_SUPPORTED : 0;
      return reinterpret_cast<long>(probe);
    });
    restart(small_loop());
  }
  static ByteSpan span_of(std::string& text) {
    return {reinterpret_cast<std::byte*>(text.data()), text.size()};
  }

  std::vector<int> opened;
  FileHandle file;
  const std::string other = directory + "/other";
  std::string digits = "0123456789";
  const std::array<iovec, 3> pieces{{{&digits[0], 3}, {&digits[3], 5}, {&digits[8], 2}}};
  const AlignedBytes blocks{2 * kBlockBytes};
};

TEST_F(DiskEngineCalls, open_passes_each_flag_to_the_kernel) {
  struct Case {
    OpenFlags flags;
    int posix;
  };
  for (const Case& each : std::initializer_list<Case>{
           {{}, O_RDONLY},
           {{.write = true}, O_RDWR},
           {{.write = true, .exclusive = true}, O_RDWR},
           {{.write = true, .create = true}, O_RDWR | O_CREAT},
           {{.write = true, .create = true, .exclusive = true}, O_RDWR | O_CREAT | O_EXCL},
           {{.direct = true}, O_RDONLY | O_DIRECT},
           {{.write = true, .direct_dsync = true}, O_RDWR | O_DIRECT | O_DSYNC}}) {
    const std::string& name = (each.posix & O_EXCL) != 0 ? other : path;
    const DiskOp op = run({.kind = Kind::open, .flags = each.flags, .path = name.c_str()});
    EXPECT_EQ(seam.take(),
              calls({{"OPENAT", name, each.posix | O_CLOEXEC, each.flags.create ? Arg(0640) : ""}}));
    EXPECT_EQ(op.file.direct, (each.posix & O_DIRECT) != 0);
    opened.push_back(op.file.fd);
  }
}

TEST_F(DiskEngineCalls, a_random_access_file_has_no_read_ahead_if_the_kernel_takes_the_advice) {
  for (const int error : {0, EINVAL, ESPIPE}) {
    if (error != 0) seam.fail("posix_fadvise", error);
    const DiskOp op = run({.kind = Kind::open, .flags = {.random = true}, .path = path.c_str()});
    EXPECT_EQ(op.error, Errc::ok);
    EXPECT_EQ(seam.take({"posix_fadvise"}), calls({{"posix_fadvise", path, 0, 0, POSIX_FADV_RANDOM}}));
    opened.push_back(op.file.fd);
  }
}

TEST_F(DiskEngineCalls, a_buffered_write_goes_to_a_worker_and_a_direct_write_runs_inline) {
  expect_success({.kind = Kind::write, .file = file, .offset = 7, .buffer = span_of(digits)},
                 calls({{"WRITE", path, 10, 7, 0, "IOSQE_ASYNC"}}));
  expect_success({.kind = Kind::write, .file = file, .offset = 7, .pieces = pieces},
                 calls({{"WRITEV", path, "3+5+2", 7, 0, "IOSQE_ASYNC"}}));
  const FileHandle wal = open(other, {.write = true, .create = true, .direct_dsync = true});
  const DiskOp direct{.kind = Kind::write, .file = wal, .offset = 4096, .buffer = blocks.span()};
  expect_success(direct, calls({{"WRITE", other, 8192, 4096, 0}}));
  const AlignedBytes first_region(kBlockBytes);
  loop->register_memory(first_region.span());
  loop->register_memory(blocks.span());
  seam.forget();
  expect_success(direct, calls({{"WRITE_FIXED", other, 8192, 4096, 0, 1}}));
  expect_reported(direct, "WRITE_FIXED", kWriteErrors);
}

TEST_F(DiskEngineCalls, a_short_write_continues_at_the_first_missing_byte) {
  seam.shorten("WRITE", 4, {.times = 2});
  expect_success({.kind = Kind::write, .file = file, .offset = 2, .buffer = span_of(digits)},
                 calls({{"WRITE", path, 10, 2, 0, "IOSQE_ASYNC"},
                        {"WRITE", path, 6, 6, 0, "IOSQE_ASYNC"},
                        {"WRITE", path, 2, 10, 0, "IOSQE_ASYNC"}}));
  EXPECT_EQ(file_text(path), std::string(2, '\0') + digits);
}

TEST_F(DiskEngineCalls, a_gathered_write_may_stop_after_any_byte) {
  for (std::size_t bytes = 1; bytes < digits.size(); ++bytes) {
    std::filesystem::resize_file(path, 0);
    seam.shorten("WRITEV", bytes);
    EXPECT_EQ(run({.kind = Kind::write, .file = file, .pieces = pieces}).transferred, 10u);
    EXPECT_EQ(file_text(path), digits) << "stopped after " << bytes;
  }
}

TEST_F(DiskEngineCalls, a_short_direct_write_continues_from_registered_memory) {
  const FileHandle wal = open(other, {.write = true, .create = true, .direct_dsync = true});
  loop->register_memory(blocks.span());
  seam.forget();
  seam.shorten("WRITE_FIXED", kBlockBytes);
  expect_success({.kind = Kind::write, .file = wal, .buffer = blocks.span()},
                 calls({{"WRITE_FIXED", other, 8192, 0, 0, 0}, {"WRITE_FIXED", other, 4096, 4096, 0, 0}}));
  EXPECT_TRUE(file_text(other) == as_text(blocks.span()));
}

TEST_F(DiskEngineCalls, a_failed_write_is_reported_once_with_the_bytes_before_it) {
  const DiskOp write{.kind = Kind::write, .file = file, .buffer = span_of(digits)};
  expect_reported(write, "WRITE", kWriteErrors);
  expect_reported({.kind = Kind::write, .file = file, .pieces = pieces}, "WRITEV", kWriteErrors);
  seam.fail("WRITE", ENOSPC);
  seam.shorten("WRITE", 4);
  const DiskOp done = run(write);
  EXPECT_EQ(done.error, Errc::no_space);
  EXPECT_EQ(done.transferred, 4u);
}

TEST_F(DiskEngineCalls, a_write_that_makes_no_progress_is_an_io_error) {
  seam.answer("WRITE", 0);
  EXPECT_EQ(run({.kind = Kind::write, .file = file, .buffer = span_of(digits)}).os_error, EIO);
  EXPECT_EQ(seam.count("WRITE"), 1);
}

TEST_F(DiskEngineCalls, an_uncached_write_falls_back_to_a_plain_write_only_for_eopnotsupp) {
  const DiskOp write{.kind = Kind::write, .file = file, .uncached = true, .buffer = span_of(digits)};
  expect_reported(write, "WRITE", {EIO, ENOSPC, EINVAL});
  seam.forget();
  seam.fail("WRITE", EOPNOTSUPP);
  const std::string plain = calls({{"WRITE", path, 10, 0, 0, "IOSQE_ASYNC"}});
  expect_success(write, calls({{"WRITE", path, 10, 0, kDontCache, "IOSQE_ASYNC"}}) + plain);
  expect_success(write, plain);
  expect_reported(write, "WRITE", {EOPNOTSUPP});
}

TEST_F(DiskEngineCalls, a_short_read_continues_until_the_end_of_the_file) {
  put_file(path, digits);
  std::string into(12, '.');
  seam.shorten("READ", 4);
  EXPECT_EQ(run({.kind = Kind::read, .file = file, .offset = 1, .buffer = span_of(into)}).transferred, 9u);
  EXPECT_EQ(seam.take(),
            calls({{"READ", path, 12, 1, 0}, {"READ", path, 8, 5, 0}, {"READ", path, 3, 10, 0}}));
  EXPECT_EQ(into, "123456789...");
  expect_reported({.kind = Kind::read, .file = file, .buffer = span_of(into)}, "READ", kReadErrors);
}

TEST_F(DiskEngineCalls, a_direct_read_continues_only_from_a_block_boundary) {
  put_file(path, std::string(5120, 'x'));
  const FileHandle direct = open(path, {.direct = true});
  seam.shorten("READ", kBlockBytes);
  EXPECT_EQ(run({.kind = Kind::read, .file = direct, .buffer = blocks.span()}).transferred, 5120u);
  EXPECT_EQ(seam.take(), calls({{"READ", path, 8192, 0, 0}, {"READ", path, 4096, 4096, 0}}));
}

TEST_F(DiskEngineCalls, sync_data_is_an_fdatasync_of_the_whole_file_and_is_never_retried) {
  const DiskOp sync{.kind = Kind::sync_data, .file = file, .offset = 4096, .length = 8192};
  expect_success(sync, calls({{"FSYNC", path, IORING_FSYNC_DATASYNC, 0, 0}}));
  expect_reported(sync, "FSYNC", kSyncErrors);
  expect_reported(sync, "FSYNC", {EINTR});
}

TEST_F(DiskEngineCalls, an_uncached_sync_drops_pages_only_after_a_successful_sync) {
  const DiskOp sync{.kind = Kind::sync_data, .file = file, .offset = 4096, .length = 8192, .uncached = true};
  for (const int error : {0, EINVAL, ESPIPE, EINTR}) {
    if (error != 0) seam.fail("FADVISE", error);
    expect_success(sync, calls({{"FSYNC", path, IORING_FSYNC_DATASYNC, 0, 0},
                                {"FADVISE", path, 4096, 8192, POSIX_FADV_DONTNEED}}));
  }
  expect_reported(sync, "FSYNC", kSyncErrors);
  EXPECT_EQ(seam.count("FADVISE"), 0);
}

TEST_F(DiskEngineCalls, sync_range_starts_write_back_a_gibibyte_at_a_time) {
  const DiskOp range{.kind = Kind::sync_range, .file = file, .offset = 4096, .length = kGiB + 100};
  expect_success(range, calls({{"SYNC_FILE_RANGE", path, 4096, kGiB, SYNC_FILE_RANGE_WRITE},
                               {"SYNC_FILE_RANGE", path, kGiB + 4096, 100, SYNC_FILE_RANGE_WRITE}}));
  expect_reported(range, "SYNC_FILE_RANGE", {EBADF, EINVAL, EIO, ENOMEM, ENOSPC, ESPIPE});
}

TEST_F(DiskEngineCalls, sync_dir_is_a_full_fsync_and_closes_the_directory_on_every_path) {
  const DiskOp sync{.kind = Kind::sync_dir, .path = directory.c_str()};
  expect_success(
      sync,
      calls({{"OPENAT", directory, kDirectoryFlags}, {"FSYNC", directory, 0, 0, 0}, {"close", directory}}));
  expect_reported(sync, "FSYNC", kSyncErrors);
  expect_reported(sync, "FSYNC", {EINTR});
  expect_repeated_after_eintr(sync, "OPENAT");
  expect_reported(sync, "OPENAT", kOpenErrors);
  EXPECT_EQ(seam.take(), calls({{"OPENAT", directory, kDirectoryFlags}}));
}

TEST_F(DiskEngineCalls, allocate_grows_the_file_and_punch_keeps_its_size) {
  const DiskOp allocate{.kind = Kind::allocate, .file = file, .offset = 4096, .length = 8192};
  const DiskOp punch{.kind = Kind::punch, .file = file, .offset = 4096, .length = 8192};
  expect_success(allocate, calls({{"FALLOCATE", path, 0, 4096, 8192}}));
  expect_success(punch, calls({{"FALLOCATE", path, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 4096, 8192}}));
  expect_reported(allocate, "FALLOCATE", kAllocateErrors);
  expect_reported(punch, "FALLOCATE", kAllocateErrors);
}

TEST_F(DiskEngineCalls, truncate_uses_the_ring_if_the_kernel_has_the_operation) {
  restart_with_ftruncate(true);
  const DiskOp truncate{.kind = Kind::truncate, .file = file, .length = 77};
  seam.answer("FTRUNCATE", 0, {.times = kAlways});  // the kernel of this machine may lack it
  expect_success(truncate, calls({{"FTRUNCATE", path, 77}}));
  expect_reported(truncate, "FTRUNCATE", kTruncateErrors);
  expect_repeated_after_eintr(truncate, "FTRUNCATE");
}

TEST_F(DiskEngineCalls, truncate_makes_the_blocking_call_on_an_older_kernel) {
  restart_with_ftruncate(false);
  const DiskOp truncate{.kind = Kind::truncate, .file = file, .length = 77};
  expect_success(truncate, calls({{"ftruncate", path, 77}, {"NOP"}}));
  EXPECT_EQ(std::filesystem::file_size(path), 77u);
  expect_reported(truncate, "ftruncate", kTruncateErrors);
  expect_repeated_after_eintr(truncate, "ftruncate");
}

TEST_F(DiskEngineCalls, path_operations_make_one_request_and_report_its_error) {
  const DiskOp rename{.kind = Kind::rename, .path = path.c_str(), .path2 = other.c_str()};
  const DiskOp remove{.kind = Kind::remove, .path = other.c_str()};
  const DiskOp make{.kind = Kind::make_dir, .path = other.c_str()};
  expect_success(rename, calls({{"RENAMEAT", path, other, 0}}));
  expect_success(remove, calls({{"UNLINKAT", other, 0}}));
  expect_success(make, calls({{"MKDIRAT", other, 0750}}));
  expect_success(make, calls({{"MKDIRAT", other, 0750}}));  // EEXIST
  expect_reported(rename, "RENAMEAT", kRenameErrors);
  expect_reported(remove, "UNLINKAT", kUnlinkErrors);
  expect_reported(make, "MKDIRAT", kMkdirErrors);
  expect_reported({.kind = Kind::open, .flags = {.random = true}, .path = path.c_str()}, "OPENAT",
                  kOpenErrors);
  EXPECT_EQ(seam.count("posix_fadvise"), 0);
}

// Another thread may already have the number of the descriptor when close has failed.
TEST_F(DiskEngineCalls, close_is_never_repeated) {
  expect_success({.kind = Kind::close, .file = {::dup(file.fd)}}, calls({{"CLOSE", path}}));
  for (const int error : kCloseErrors)
    expect_reported({.kind = Kind::close, .file = {::dup(file.fd)}}, "CLOSE", {error});
  expect_reported({.kind = Kind::close, .file = {::dup(file.fd)}}, "CLOSE", {EINTR});
}

TEST_F(DiskEngineCalls, an_interrupted_operation_is_submitted_again) {
  expect_repeated_after_eintr({.kind = Kind::open, .path = path.c_str()}, "OPENAT");
  expect_repeated_after_eintr({.kind = Kind::write, .file = file, .buffer = span_of(digits)}, "WRITE");
  expect_repeated_after_eintr({.kind = Kind::read, .file = file, .buffer = span_of(digits)}, "READ");
  EXPECT_EQ(file_text(path), "0123456789");
  expect_repeated_after_eintr({.kind = Kind::allocate, .file = file, .length = 4096}, "FALLOCATE");
  expect_repeated_after_eintr({.kind = Kind::punch, .file = file, .length = 4096}, "FALLOCATE");
}

TEST_F(DiskEngineCalls, a_wal_write_waits_neither_in_the_queue_nor_for_the_limit_on_workers) {
  const FileHandle wal = open(other, {.write = true, .create = true, .direct_dsync = true});
  const LoopOptions options = small_loop();
  EXPECT_GT(options.worker_threads_max, options.disk_ops_max);
  std::vector<DiskOp> syncs(options.disk_ops_max + 1,
                            {.kind = Kind::sync_data, .file = file, .done = [](DiskOp&) {}});
  for (DiskOp& sync : syncs) loop->submit(sync);
  EXPECT_EQ(run({.kind = Kind::write, .file = wal, .buffer = blocks.span()}).os_error, 0);
  EXPECT_EQ(loop->stats().disk_ops_delayed, 1u);  // the last sync
  EXPECT_TRUE(poll_until([&] { return loop->disk_ops_in_flight() == 0; }));
}

TEST_F(DiskEngineCalls, an_error_of_one_file_affects_neither_other_files_nor_waiting_operations) {
  const FileHandle healthy = open(other, {.write = true, .create = true});
  LoopOptions options = small_loop();
  options.disk_ops_max = 2;
  restart(options);
  for (const char* name : {"WRITE", "FSYNC"}) seam.fail(name, EIO, {.fd = file.fd, .times = 2});
  std::array<DiskOp, 8> ops;
  for (std::size_t i = 0; i < ops.size(); ++i) {
    ops[i] = {.kind = i < 4 ? Kind::write : Kind::sync_data,
              .file = i % 2 == 0 ? file : healthy,
              .buffer = span_of(digits),
              .done = [](DiskOp&) {}};
    loop->submit(ops[i]);
  }
  ASSERT_TRUE(poll_until([&] { return loop->disk_ops_in_flight() == 0; }));
  for (const DiskOp& op : ops) EXPECT_EQ(op.os_error, op.file.fd == file.fd ? EIO : 0);
  EXPECT_EQ(file_text(other), digits);
  EXPECT_EQ(file_text(path), "");
}

}  // namespace
}  // namespace esc::io::test
