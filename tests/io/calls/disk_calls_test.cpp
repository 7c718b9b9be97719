// The system calls that the epoll backend makes for each disk operation.
#include <fcntl.h>
#include <sys/uio.h>

#include "fixtures.h"

namespace esc::io::test {
namespace {

struct BlockingDiskCalls : EpollDiskCallsTest {
  using Kind = DiskOp::Kind;

  BlockingDiskCalls() { put_file(path, "0123456789"); }
  ~BlockingDiskCalls() override { ::close(file.fd); }

  // Returns the calls of the operation, without those of the loop.
  std::string calls_of(DiskOp op, int error = 0) {
    seam.forget();
    EXPECT_EQ(run_op(*loop, op).os_error, error);
    last = op;
    return seam.take({"open", "close", "pread", "preadv2", "pwritev2", "fsync", "fdatasync",
                      "sync_file_range", "posix_fadvise", "fallocate", "ftruncate", "rename", "unlink",
                      "mkdir"});
  }

  const FileHandle file{::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600)};
  std::array<std::byte, 4> bytes{};
  DiskOp last;
};

TEST_F(BlockingDiskCalls, the_wal_is_opened_for_direct_and_synchronous_writes) {
  EXPECT_EQ(
      calls_of({.kind = Kind::open, .flags = {.write = true, .direct_dsync = true}, .path = path.c_str()}),
      calls({{"open", path, O_RDWR | O_DIRECT | O_DSYNC | O_CLOEXEC}}));
  EXPECT_TRUE(last.file.durable);
  EXPECT_EQ(calls_of({.kind = Kind::close, .file = last.file}), calls({{"close", path}}));
}

TEST_F(BlockingDiskCalls, each_operation_makes_its_call) {
  const std::string other = path + ".2";
  const std::array pieces{iovec{bytes.data(), 1}, iovec{bytes.data(), 3}};
  EXPECT_EQ(calls_of({.kind = Kind::write, .file = file, .offset = 2, .buffer = bytes}),
            calls({{"pwritev2", path, 4, 2, 0}}));
  EXPECT_EQ(calls_of({.kind = Kind::write, .file = file, .offset = 7, .pieces = pieces}),
            calls({{"pwritev2", path, "1+3", 7, 0}}));
  EXPECT_EQ(calls_of({.kind = Kind::sync_data, .file = file, .offset = 1, .length = 5, .uncached = true}),
            calls({{"fdatasync", path}, {"posix_fadvise", path, 1, 5, POSIX_FADV_DONTNEED}}));
  EXPECT_EQ(calls_of({.kind = Kind::sync_range, .file = file, .offset = 1, .length = 5}),
            calls({{"sync_file_range", path, 1, 5, SYNC_FILE_RANGE_WRITE}}));
  EXPECT_EQ(calls_of({.kind = Kind::sync_dir, .path = directory.c_str()}),
            calls({{"open", directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC},
                   {"fsync", directory},
                   {"close", directory}}));
  EXPECT_EQ(calls_of({.kind = Kind::allocate, .file = file, .offset = 3, .length = 9}),
            calls({{"fallocate", path, 0, 3, 9}}));
  EXPECT_EQ(calls_of({.kind = Kind::punch, .file = file, .offset = 3, .length = 9}),
            calls({{"fallocate", path, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 3, 9}}));
  EXPECT_EQ(calls_of({.kind = Kind::truncate, .file = file, .length = 6}), calls({{"ftruncate", path, 6}}));
  EXPECT_EQ(calls_of({.kind = Kind::rename, .path = path.c_str(), .path2 = other.c_str()}),
            calls({{"rename", path, other}}));
  EXPECT_EQ(calls_of({.kind = Kind::remove, .path = other.c_str()}), calls({{"unlink", other}}));
  EXPECT_EQ(calls_of({.kind = Kind::make_dir, .path = other.c_str()}), calls({{"mkdir", other, 0750}}));
}

TEST_F(BlockingDiskCalls, a_failed_write_or_sync_is_reported_and_not_repeated) {
  for (const int error : kWriteErrors) {
    seam.fail("pwritev2", error);
    EXPECT_EQ(calls_of({.kind = Kind::write, .file = file, .buffer = bytes}, error),
              calls({{"pwritev2", path, 4, 0, 0}}));
  }
  for (const int error : kSyncErrors) {
    seam.fail("fdatasync", error);
    EXPECT_EQ(calls_of({.kind = Kind::sync_data, .file = file}, error), calls({{"fdatasync", path}}));
    seam.fail("fsync", error);
    calls_of({.kind = Kind::sync_dir, .path = directory.c_str()}, error);
  }
}

TEST_F(BlockingDiskCalls, a_short_write_is_continued) {
  seam.answer("pwritev2", 3);
  EXPECT_EQ(calls_of({.kind = Kind::write, .file = file, .buffer = bytes}),
            calls({{"pwritev2", path, 4, 0, 0}, {"pwritev2", path, 1, 3, 0}}));
}

TEST_F(BlockingDiskCalls, a_read_blocks_only_if_the_page_cache_does_not_serve_it) {
  const DiskOp read{.kind = Kind::read, .file = file, .offset = 1, .buffer = bytes};
  seam.answer("preadv2", 4);
  EXPECT_EQ(calls_of(read), calls({{"preadv2", path, 4, 1, RWF_NOWAIT}}));
  for (const int result : {-EAGAIN, -EOPNOTSUPP, 0}) {
    bytes = {};
    seam.answer("preadv2", result);
    EXPECT_EQ(calls_of(read), calls({{"preadv2", path, 4, 1, RWF_NOWAIT}, {"pread", path, 4, 1}}));
    EXPECT_EQ(as_text(bytes), "1234");
  }
  // A direct read waits for the device in spite of RWF_NOWAIT.
  EXPECT_EQ(calls_of({.kind = Kind::read, .file = {file.fd, true}, .buffer = bytes}),
            calls({{"pread", path, 4, 0}}));
}

}  // namespace
}  // namespace esc::io::test
