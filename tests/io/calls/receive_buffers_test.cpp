// How ReceiveBuffers maps and registers its memory. The seam checks that no error path leaks a mapping.
#include <sys/mman.h>

#include "fixtures.h"

namespace esc::io::test {
namespace {

using ReceiveBuffersCalls = CallsTest;

TEST_F(ReceiveBuffersCalls, each_group_has_a_ring_and_memory_that_is_not_populated) {
  auto loop = make_loop(small_loop());
  const auto group = [](int id, std::size_t bytes, int offered) {
    return calls({{"mmap", bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, 0},
                  {"mmap", offered * 16, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, 0},
                  {"io_uring_register_buf_ring", id, offered}});
  };
  EXPECT_EQ(seam.take({"mmap", "io_uring_register_buf_ring"}),
            group(0, 32 * kKiB, 4) + group(2, 64 * kMiB, 64) + group(1, 64 * kKiB, 8));
  loop.reset();
  EXPECT_EQ(seam.count("munmap"), 6);
}

TEST_F(ReceiveBuffersCalls, each_failed_mapping_is_reported_as_a_lack_of_memory) {
  int position = 0;
  for (const int error : kMapErrors) {
    seam.fail("mmap", error, {.skip = position++});
    EXPECT_EQ(KernelLoop::create(small_loop()).error().code, Errc::no_space);
  }
  seam.fail("mmap", ENOMEM, {.skip = position});
  EXPECT_TRUE(KernelLoop::create(small_loop()).error().message.contains("receive buffers"));
}

}  // namespace
}  // namespace esc::io::test
