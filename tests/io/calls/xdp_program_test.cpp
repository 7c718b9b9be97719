// The bpf(2) commands that load and attach the XDP program, and what happens when one fails.
#include "xdp_fixture.h"

namespace esc::io::test {
namespace {

using XdpProgramCalls = XdpCallsTest;

TEST_F(XdpProgramCalls, the_program_is_attached_by_a_link_and_then_gets_the_socket_of_each_queue) {
  wanted.count = 2;
  std::vector<bpf_attr> commands;
  std::vector<std::uint32_t> queues;
  const auto record = [&](const Call& call) {
    commands.push_back(*call.pointer<bpf_attr>(2));
    if (static_cast<int>(call.raw[1]) != BPF_MAP_UPDATE_ELEM) return memory_file();
    queues.push_back(*reinterpret_cast<const std::uint32_t*>(commands.back().key));
    return 0;
  };
  seam.replace("syscall", record, {.times = 5});
  ASSERT_TRUE(open_xdp_ports(wanted));
  ASSERT_EQ(seam.take({"syscall"}), calls({{"syscall", "bpf", BPF_MAP_CREATE},
                                           {"syscall", "bpf", BPF_PROG_LOAD},
                                           {"syscall", "bpf", BPF_LINK_CREATE},
                                           {"syscall", "bpf", BPF_MAP_UPDATE_ELEM},
                                           {"syscall", "bpf", BPF_MAP_UPDATE_ELEM}}));
  EXPECT_TRUE(commands[0].map_type == BPF_MAP_TYPE_XSKMAP && commands[0].max_entries == 2);
  EXPECT_TRUE(commands[1].prog_type == BPF_PROG_TYPE_XDP && commands[1].expected_attach_type == BPF_XDP);
  EXPECT_TRUE(commands[2].link_create.attach_type == BPF_XDP && commands[2].link_create.target_ifindex == 7);
  EXPECT_EQ(queues, (std::vector<std::uint32_t>{0, 1}));
}

TEST_F(XdpProgramCalls, each_error_names_its_step_and_detaches_the_program) {
  for (const auto& [command, step] : {std::pair{BPF_MAP_CREATE, "cannot create the BPF map"},
                                      {BPF_PROG_LOAD, "cannot load the XDP program"},
                                      {BPF_LINK_CREATE, "card0 rejects"},
                                      {BPF_MAP_UPDATE_ELEM, "cannot add a socket"}}) {
    for (const int error : {E2BIG, EACCES, EINVAL, ENOMEM, EPERM, ENOSYS, EMFILE, EOPNOTSUPP}) {
      seam.fail("syscall", error, bpf_command(command));
      expect_failure(open_xdp_ports(wanted), Errc::unsupported, error, step);
    }
  }
  EXPECT_EQ(seam.slept(), 0);
}

TEST_F(XdpProgramCalls, the_link_of_a_killed_process_is_waited_for) {
  seam.fail("syscall", EBUSY, bpf_command(BPF_LINK_CREATE, 199));
  EXPECT_TRUE(open_xdp_ports(wanted));
  seam.fail("syscall", EBUSY, bpf_command(BPF_LINK_CREATE, 200));
  expect_failure(open_xdp_ports(wanted), Errc::unsupported, EBUSY, "any other XDP program");
}

TEST_F(XdpProgramCalls, jumbo_frames_try_a_program_for_fragments_first_and_keep_datagrams_in_one_buffer) {
  wanted.card.mtu = 9000;
  std::vector<std::uint32_t> flags;
  const auto record = [&](const Call& call) {
    flags.push_back(call.pointer<bpf_attr>(2)->prog_flags);
    return memory_file();
  };
  seam.replace("syscall", record, bpf_command(BPF_PROG_LOAD, 2));
  seam.fail("syscall", EOPNOTSUPP, bpf_command(BPF_LINK_CREATE));
  EXPECT_EQ(open_xdp_ports(wanted).value()[0]->room(), 3046u - 28u);
  EXPECT_EQ(flags, (std::vector<std::uint32_t>{BPF_F_XDP_HAS_FRAGS, 0}));
}

}  // namespace
}  // namespace esc::io::test
