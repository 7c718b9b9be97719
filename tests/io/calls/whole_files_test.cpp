// The order of system calls that makes the replacement of a file atomic and durable.
#include <fcntl.h>

#include "esc/io/posix_files.h"
#include "fixtures.h"

namespace esc::io::test {
namespace {

struct WholeFilesCalls : CallsTest {
  WholeFilesCalls() { put_file(path, "old"); }
  Status replace() { return write_file_atomically(files, path, as_bytes("newer")); }

  PosixFiles files;
  const std::string draft = path + ".tmp";
};

TEST_F(WholeFilesCalls, the_file_is_synced_before_the_rename_and_the_directory_after_it) {
  EXPECT_TRUE(replace());
  EXPECT_EQ(seam.take(), calls({{"open", draft, O_RDWR | O_CREAT | O_CLOEXEC, 0640},
                                {"ftruncate", draft, 0},
                                {"pwrite", draft, 5, 0},
                                {"fsync", draft},
                                {"close", draft},
                                {"rename", draft, path},
                                {"open", directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC},
                                {"fsync", directory},
                                {"close", directory}}));
}

TEST_F(WholeFilesCalls, an_error_up_to_the_rename_keeps_the_old_file_and_removes_the_temporary_one) {
  for (const char* name : {"open", "ftruncate", "pwrite", "fsync", "rename"}) {
    for (const int error : {EIO, ENOSPC}) {
      SCOPED_TRACE(name);
      seam.forget();
      seam.fail(name, error);
      expect_failure(replace(), expected_code(error), error, draft);
      EXPECT_EQ(seam.count(name), 1);
      EXPECT_EQ(file_text(path), "old");
      EXPECT_FALSE(std::filesystem::exists(draft));
    }
  }
}

TEST_F(WholeFilesCalls, the_first_error_is_reported_if_the_cleanup_fails_too) {
  seam.fail("pwrite", ENOSPC);
  seam.fail("unlink", EROFS);
  expect_failure(replace(), Errc::no_space, ENOSPC, draft);
}

TEST_F(WholeFilesCalls, a_replacement_fails_if_the_directory_is_not_synced) {
  for (const auto& [name, error] : {std::pair{"open", EMFILE}, {"fsync", EIO}}) {
    seam.fail(name, error, {.skip = 1});
    expect_failure(replace(), Errc::io_error, error, "directory " + directory);
  }
}

TEST_F(WholeFilesCalls, reading_closes_the_file_on_every_path) {
  EXPECT_EQ(as_text(read_whole_file(files, path, 3).value()), "old");
  EXPECT_EQ(
      seam.take(),
      calls({{"open", path, O_RDONLY | O_CLOEXEC}, {"fstat", path}, {"pread", path, 3, 0}, {"close", path}}));
  for (const char* name : {"open", "fstat", "pread"}) {
    seam.fail(name, EIO);
    expect_failure(read_whole_file(files, path, 3), Errc::io_error, EIO, path);
  }
  EXPECT_EQ(read_whole_file(files, path, 2).error().code, Errc::too_large);
}

TEST_F(WholeFilesCalls, a_file_that_shrinks_during_the_read_is_not_padded) {
  seam.answer("pread", 0);
  seam.shorten("pread", 2);
  EXPECT_EQ(as_text(read_whole_file(files, path, 3).value()), "ol");
}

}  // namespace
}  // namespace esc::io::test
