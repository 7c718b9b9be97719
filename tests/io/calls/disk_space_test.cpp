// How measure_disks reads statvfs and stat.
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "esc/io/disk_report.h"
#include "fixtures.h"

namespace esc::io::test {
namespace {

struct DiskSpaceCalls : CallsTest {
  DiskSpaceCalls() { std::filesystem::create_directory(wal); }

  // The next file system has 1000 fragments of 512 bytes; 300 are free, 200 of them for ordinary users.
  void report_space(fsfilcnt_t inodes, fsfilcnt_t inodes_free, const Which& which = {}) {
    const auto report = [=](const Call& call) {
      *call.pointer<struct statvfs>(1) = {.f_bsize = 4096,
                                          .f_frsize = 512,
                                          .f_blocks = 1000,
                                          .f_bfree = 300,
                                          .f_bavail = 200,
                                          .f_files = inodes,
                                          .f_ffree = inodes,
                                          .f_favail = inodes_free};
      return 0;
    };
    seam.replace("statvfs", report, which);
  }
  void put_wal_on_another_device() {
    const auto report = [](const Call& call) {
      const int result = ::stat(call.pointer<char>(0), call.pointer<struct stat>(1));
      ++call.pointer<struct stat>(1)->st_dev;
      return result;
    };
    seam.replace("stat", report, {.containing = wal, .times = kAlways});
  }

  const std::string wal = directory + "/wal";
};

TEST_F(DiskSpaceCalls, free_space_is_what_an_ordinary_user_can_fill) {
  report_space(10, 5);
  const DiskSpace space = measure_disks(directory, "").data;
  EXPECT_EQ(seam.take(), calls({{"statvfs", directory}}));
  EXPECT_EQ(space.total_bytes, 1000u * 512);
  EXPECT_EQ(space.free_bytes, 200u * 512);
  EXPECT_EQ(space.total_inodes, 10u);
  EXPECT_EQ(space.free_inodes, 5u);
  report_space(10, 0);
  EXPECT_EQ(measure_disks(directory, "").data.free_bytes, 0u) << "no inode is free";
  report_space(0, 0);
  EXPECT_EQ(measure_disks(directory, "").data.free_bytes, 200u * 512) << "there is no inode table";
}

TEST_F(DiskSpaceCalls, the_wal_directory_is_measured_only_on_a_device_of_its_own) {
  EXPECT_EQ(measure_disks(directory, wal).log.total_bytes, 0u);
  EXPECT_EQ(seam.take(), calls({{"statvfs", directory}, {"stat", directory}, {"stat", wal}}));
  put_wal_on_another_device();
  report_space(10, 5, {.containing = wal});
  EXPECT_EQ(measure_disks(directory, wal).log.total_bytes, 1000u * 512);
}

TEST_F(DiskSpaceCalls, an_error_makes_only_that_file_system_unknown) {
  put_wal_on_another_device();
  report_space(10, 5, {.times = kAlways});
  for (const int error :
       {EACCES, EINTR, EIO, ELOOP, ENAMETOOLONG, ENOENT, ENOMEM, ENOSYS, ENOTDIR, EOVERFLOW}) {
    SCOPED_TRACE(std::strerror(error));
    seam.fail("statvfs", error);
    DiskSpaces spaces = measure_disks(directory, wal);
    EXPECT_EQ(spaces.data.total_bytes, 0u);
    EXPECT_GT(spaces.log.total_bytes, 0u);
    for (const char* name : {"statvfs", "stat"}) {
      seam.fail(name, error, {.containing = wal});
      spaces = measure_disks(directory, wal);
      EXPECT_GT(spaces.data.total_bytes, 0u);
      EXPECT_EQ(spaces.log.total_bytes, 0u);
    }
  }
}

}  // namespace
}  // namespace esc::io::test
