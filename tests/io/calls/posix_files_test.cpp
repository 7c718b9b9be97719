// The system calls of PosixFiles, and what it does with their results.
#include "esc/io/posix_files.h"

#include <fcntl.h>

#include "fixtures.h"

namespace esc::io::test {
namespace {

struct PosixFilesCalls : CallsTest {
  static constexpr int kDirectoryFlags = O_RDONLY | O_DIRECTORY | O_CLOEXEC;

  PosixFilesCalls() { seam.forget(); }
  ~PosixFilesCalls() override { files.close(file); }

  // `action` reports each error with the path and makes `name` only once.
  template <class Action>
  void expect_reported(const std::string& name, Errors errors, const std::string& named_path, Action action) {
    SCOPED_TRACE(name);
    for (const int error : errors) {
      seam.forget();
      seam.fail(name, error);
      expect_failure(action(), expected_code(error), error, named_path);
      EXPECT_EQ(seam.count(name), 1) << std::strerror(error);
    }
  }

  PosixFiles files;
  const FileHandle file = files.open(path, {.write = true, .create = true}).value();
  const std::string other = directory + "/other";
  std::string text = std::string(12, '.');
  const ByteSpan into{reinterpret_cast<std::byte*>(text.data()), text.size()};
};

TEST_F(PosixFilesCalls, open_passes_the_flags_and_reports_each_error) {
  const FileHandle wal =
      files.open(other, {.write = true, .create = true, .exclusive = true, .direct_dsync = true}).value();
  EXPECT_TRUE(wal.direct);
  files.close(wal);
  files.close(files.open(path, {}).value());
  EXPECT_EQ(seam.take(),
            calls({{"open", other, O_RDWR | O_CREAT | O_EXCL | O_DIRECT | O_DSYNC | O_CLOEXEC, 0640},
                   {"close", other},
                   {"open", path, O_RDONLY | O_CLOEXEC},
                   {"close", path}}));
  expect_reported("open", kOpenErrors, path, [&] { return files.open(path, {}); });
}

TEST_F(PosixFilesCalls, a_random_access_file_has_no_read_ahead) {
  files.close(files.open(path, {.random = true}).value());
  EXPECT_EQ(seam.take({"posix_fadvise"}), calls({{"posix_fadvise", path, 0, 0, POSIX_FADV_RANDOM}}));
}

TEST_F(PosixFilesCalls, messages_say_what_the_operator_can_do) {
  for (const auto& [error, advice] : {std::pair{ENOSPC, "free space"},
                                      {EDQUOT, "free space"},
                                      {EACCES, "owner and mode"},
                                      {EPERM, "owner and mode"},
                                      {EMFILE, "RLIMIT_NOFILE"},
                                      {ENFILE, "RLIMIT_NOFILE"}}) {
    seam.fail("open", error);
    expect_failure(files.open(path, {}), expected_code(error), error, advice);
  }
  seam.fail("open", EINVAL);
  EXPECT_EQ(files.open(path, {.direct = true}).error().code, Errc::unsupported);
  EXPECT_EQ(seam.count("open"), 7) << "a direct file must not silently become a buffered one";
}

TEST_F(PosixFilesCalls, opening_an_existing_file_for_writing_waits_for_earlier_direct_writes) {
  const std::string wait = calls({{"fallocate", path, FALLOC_FL_KEEP_SIZE, 0, 4096}});
  seam.fail("fallocate", EINTR);
  files.close(files.open(path, {.write = true}).value());
  EXPECT_EQ(seam.take({"fallocate"}), wait + wait);
  for (const int error : kAllocateErrors) {
    seam.fail("fallocate", error);
    files.close(files.open(path, {.write = true}).value());
    EXPECT_EQ(seam.take({"fallocate"}), wait) << std::strerror(error);
  }
}

TEST_F(PosixFilesCalls, close_is_never_repeated) {
  for (const int error : {EINTR, EIO, ENOSPC, EDQUOT}) {
    seam.fail("close", error);
    files.close({::dup(file.fd)});
    EXPECT_EQ(seam.take(), calls({{"close", path}}));
  }
}

TEST_F(PosixFilesCalls, write_continues_after_a_short_write_and_after_eintr) {
  seam.fail("pwrite", EINTR);
  seam.shorten("pwrite", 4);
  EXPECT_TRUE(files.write(file, 2, as_bytes("0123456789")));
  EXPECT_EQ(seam.take(), calls({{"pwrite", path, 10, 2}, {"pwrite", path, 6, 6}, {"pwrite", path, 6, 6}}));
  EXPECT_EQ(file_text(path), std::string(2, '\0') + "0123456789");
}

TEST_F(PosixFilesCalls, a_failed_write_is_reported_once) {
  expect_reported("pwrite", kWriteErrors, path, [&] { return files.write(file, 0, as_bytes("abc")); });
  seam.answer("pwrite", 0);
  expect_failure(files.write(file, 0, as_bytes("abc")), Errc::io_error, EIO, path);
  seam.fail("pwrite", ENOSPC);
  seam.shorten("pwrite", 1);
  expect_failure(files.write(file, 0, as_bytes("abc")), Errc::no_space, ENOSPC, path);
}

TEST_F(PosixFilesCalls, read_continues_after_a_short_read_and_after_eintr) {
  put_file(path, "0123456789");
  seam.fail("pread", EINTR);
  seam.shorten("pread", 4);
  EXPECT_EQ(files.read(file, 1, into).value(), 9u);
  EXPECT_EQ(
      seam.take(),
      calls({{"pread", path, 12, 1}, {"pread", path, 8, 5}, {"pread", path, 8, 5}, {"pread", path, 3, 10}}));
  EXPECT_EQ(text, "123456789...");
}

TEST_F(PosixFilesCalls, a_failed_read_is_not_the_end_of_the_file) {
  put_file(path, std::string(1000, 'x'));
  expect_reported("pread", kReadErrors, path, [&] { return files.read(file, 0, into); });
  const auto fail_after_four_bytes = [&](int error, std::uint64_t offset) {
    seam.fail("pread", error);
    seam.shorten("pread", 4);
    return files.read(file, offset, into);
  };
  expect_failure(fail_after_four_bytes(EIO, 0), Errc::io_error, EIO, path);
  expect_failure(fail_after_four_bytes(EINVAL, 508), Errc::invalid_argument, EINVAL, path);
  EXPECT_EQ(fail_after_four_bytes(EINVAL, 0).value(), 4u) << "a direct read past an unaligned end";
}

TEST_F(PosixFilesCalls, sync_is_one_fsync_and_is_never_retried) {
  EXPECT_TRUE(files.sync(file));
  EXPECT_EQ(seam.take(), calls({{"fsync", path}}));
  expect_reported("fsync", kSyncErrors, path, [&] { return files.sync(file); });
  expect_reported("fsync", {EINTR}, path, [&] { return files.sync(file); });
}

TEST_F(PosixFilesCalls, sync_directory_closes_the_directory_on_every_path) {
  const auto sync = [&] { return files.sync_directory(directory); };
  EXPECT_TRUE(sync());
  EXPECT_EQ(seam.take(),
            calls({{"open", directory, kDirectoryFlags}, {"fsync", directory}, {"close", directory}}));
  expect_reported("open", kOpenErrors, directory, sync);
  expect_reported("fsync", kSyncErrors, directory, sync);
  expect_reported("fsync", {EINTR}, directory, sync);
  seam.fail("fsync", ENOSPC);
  seam.fail("close", EIO);
  expect_failure(sync(), Errc::no_space, ENOSPC, directory);
}

TEST_F(PosixFilesCalls, the_error_survives_when_the_name_of_the_file_cannot_be_read) {
  seam.fail("readlink", ENOENT, {.times = kAlways});
  const std::string name = "file descriptor " + std::to_string(file.fd);
  expect_reported("fsync", {ENOSPC}, name, [&] { return files.sync(file); });
  expect_reported("pwrite", {ENOSPC}, name, [&] { return files.write(file, 0, as_bytes("x")); });
  expect_reported("ftruncate", {EIO}, name, [&] { return files.truncate(file, 0); });
  expect_reported("pread", {EIO}, name, [&] { return files.read(file, 0, into); });
  expect_reported("fstat", {EIO}, name, [&] { return files.size(file); });
}

TEST_F(PosixFilesCalls, simple_operations_make_one_call_and_report_its_error) {
  EXPECT_TRUE(files.truncate(file, 77));
  EXPECT_EQ(files.size(file).value(), 77u);
  EXPECT_TRUE(files.exists(path).value());
  EXPECT_EQ(seam.take(), calls({{"ftruncate", path, 77}, {"fstat", path}, {"stat", path}}));
  expect_reported("ftruncate", kTruncateErrors, path, [&] { return files.truncate(file, 0); });
  expect_reported("fstat", kStatErrors, path, [&] { return files.size(file); });
  expect_reported("stat", kStatErrors, path, [&] { return files.exists(path); });
  expect_reported("rename", kRenameErrors, path + " to " + other, [&] { return files.rename(path, other); });
  expect_reported("unlink", kUnlinkErrors, path, [&] { return files.remove(path); });
  seam.forget();
  EXPECT_TRUE(files.rename(path, other));
  EXPECT_TRUE(files.remove(other));
  EXPECT_EQ(seam.take(), calls({{"rename", path, other}, {"unlink", other}}));
  for (const int error : {ENOENT, ENOTDIR}) {
    seam.fail("stat", error);
    EXPECT_FALSE(files.exists(directory).value());
  }
}

TEST_F(PosixFilesCalls, an_interrupted_open_or_truncate_is_repeated) {
  seam.fail("open", EINTR, {.times = 2});
  files.close(files.open(path, {}).value());
  seam.fail("open", EINTR);
  EXPECT_TRUE(files.sync_directory(directory));
  seam.fail("ftruncate", EINTR, {.times = 2});
  EXPECT_TRUE(files.truncate(file, 5));
  EXPECT_EQ(std::filesystem::file_size(path), 5u);
}

TEST_F(PosixFilesCalls, each_new_directory_is_synced_into_its_parent) {
  EXPECT_TRUE(files.make_directories(other + "/deeper"));
  const std::string made = seam.take({"mkdir", "fsync"});
  EXPECT_EQ(made.substr(made.find("mkdir(" + other)), calls({{"mkdir", other, 0750},
                                                             {"fsync", directory},
                                                             {"mkdir", other + "/deeper", 0750},
                                                             {"fsync", other}}));
}

TEST_F(PosixFilesCalls, an_error_of_mkdir_counts_only_if_the_directory_is_missing) {
  for (const int error : kMkdirErrors) {
    seam.fail("mkdir", error, {.containing = other});
    expect_failure(files.make_directories(other + "/deeper"), expected_code(error), error, other + ":");
    seam.fail("mkdir", error, {.containing = directory});
    EXPECT_TRUE(files.make_directories(directory)) << std::strerror(error);
  }
}

TEST_F(PosixFilesCalls, a_directory_whose_sync_failed_is_synced_by_the_next_attempt) {
  seam.fail("fsync", EIO);
  expect_failure(files.make_directories(other), Errc::io_error, EIO, directory);
  EXPECT_EQ(seam.take({"rmdir"}), calls({{"rmdir", other}}));
  EXPECT_TRUE(files.make_directories(other));
  EXPECT_EQ(seam.take({"fsync"}), calls({{"fsync", directory}}));
  seam.fail("fsync", ENOSPC);
  seam.fail("rmdir", EROFS);
  expect_failure(files.make_directories(other + "/deeper"), Errc::no_space, ENOSPC, other);
}

TEST_F(PosixFilesCalls, list_never_returns_a_part_of_a_directory) {
  const auto list = [&] { return files.list(directory); };
  EXPECT_EQ(list().value().size(), 1u);
  EXPECT_EQ(seam.take({"opendir", "fstatat", "closedir"}),
            calls({{"opendir", directory}, {"fstatat", directory, "file", 0}, {"closedir"}}));
  expect_reported("opendir", {EACCES, EMFILE, ENFILE, ENOENT, ENOMEM, ENOTDIR}, directory, list);
  expect_reported("fstatat", kStatErrors, path, list);
  for (const int error : {EBADF, EIO, EUCLEAN}) {
    seam.fail("readdir", error, {.skip = 3});  // after ".", ".." and the file
    expect_failure(list(), Errc::io_error, error, directory);
  }
}

TEST_F(PosixFilesCalls, list_omits_only_the_file_that_was_removed_meanwhile) {
  put_file(other, "");
  seam.fail("fstatat", ENOENT, {.containing = ", file,"});
  const auto entries = files.list(directory).value();
  ASSERT_EQ(entries.size(), 1u);
  EXPECT_EQ(entries[0].name, "other");
}

}  // namespace
}  // namespace esc::io::test
