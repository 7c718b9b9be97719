// A direct write outlives the process that began it. Here the device is held up: it is an image on a file
// system that is frozen.
#include <fcntl.h>
#include <gtest/gtest.h>
#include <linux/fs.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <cstring>
#include <string>
#include <thread>

#include "esc/io/posix_files.h"
#include "loop_fixture.h"

namespace esc::io::test {
namespace {

class HeldUpDevice {
 public:
  HeldUpDevice() {
    mounted_ = ::geteuid() == 0 && mount_image(directory_ / "outer", "64M") &&
               mount_image(directory_ / "outer.d/inner", "16M");
  }
  // Lazily: the kernel ends the ring of the dead process some seconds later.
  ~HeldUpDevice() {
    hold(false);
    for (const char* mounted : {"outer.d/inner.d", "outer.d"}) run("umount -l " + (directory_ / mounted));
  }
  [[nodiscard]] bool mounted() const { return mounted_; }
  [[nodiscard]] std::string operator/(const std::string& name) const {
    return directory_ / ("outer.d/inner.d/" + name);
  }
  void hold(bool on) const {
    const int fd = ::open((directory_ / "outer.d").c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    (void)::ioctl(fd, on ? FIFREEZE : FITHAW, 0);
    ::close(fd);
  }

 private:
  static bool run(const std::string& command) { return std::system((command + " 2>/dev/null").c_str()) == 0; }
  static bool mount_image(const std::string& path, const std::string& size) {
    return run("truncate -s " + size + " " + path + " && mkfs.ext4 -q -F " + path + " && mkdir " + path +
               ".d && mount -o loop " + path + " " + path + ".d");
  }
  TemporaryDirectory directory_;
  bool mounted_ = false;
};

// Dies with the write under way.
[[noreturn]] void write_and_wait_for_death(const std::string& path, int submitted) {
  auto loop = make_loop();
  DiskOp op;
  op.kind = DiskOp::Kind::open;
  op.path = path.c_str();
  op.flags = {.write = true, .direct_dsync = true};
  run_op(*loop, op);
  const AlignedBytes bytes(kBlockBytes);
  std::memset(bytes.span().data(), 'b', kBlockBytes);
  DiskOp write;
  write.kind = DiskOp::Kind::write;
  write.file = op.file;
  write.buffer = bytes.span();
  write.done = [](DiskOp&) {};
  loop->submit(write);
  run_for(*loop, 50 * kMillisecond);
  (void)!::write(submitted, "", 1);
  for (;;) ::pause();
}

TEST(PosixFiles, a_file_opened_for_writing_has_the_direct_writes_of_a_process_that_was_killed) {
  const HeldUpDevice device;
  if (!device.mounted()) GTEST_SKIP() << "needs root, mkfs.ext4(8) and loop devices";
  const std::string path = device / "log";
  PosixFiles files;
  ASSERT_TRUE(write_file_atomically(files, path, as_bytes(std::string(kBlockBytes, 'a'))));
  device.hold(true);
  std::atomic<bool> opening = false;
  std::atomic<bool> released = false;
  std::thread release([&] {  // always releases the device, because any file system access blocks until then
    for (int i = 0; i < 500 && !opening; ++i) std::this_thread::sleep_for(std::chrono::milliseconds(10));
    std::this_thread::sleep_for(std::chrono::milliseconds(100));
    released = true;
    device.hold(false);
  });
  std::array<int, 2> pipe{};
  EXPECT_EQ(::pipe(pipe.data()), 0);
  const pid_t child = ::fork();
  if (child == 0) write_and_wait_for_death(path, pipe[1]);
  char byte = 0;
  EXPECT_EQ(::read(pipe[0], &byte, 1), 1);
  ::kill(child, SIGKILL);
  ::waitpid(child, nullptr, 0);
  opening = true;
  const auto file = files.open(path, {.write = true});
  EXPECT_TRUE(released) << "the write was still under way";
  EXPECT_EQ(read_whole_file(files, path, kBlockBytes).value()[0], std::byte{'b'});
  files.close(*file);
  release.join();
  for (const int fd : pipe) ::close(fd);
}

}  // namespace
}  // namespace esc::io::test
