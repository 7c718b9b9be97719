#include "xdp_program.h"

#include <arpa/inet.h>
#include <linux/bpf.h>
#include <sys/syscall.h>

#include <cstddef>
#include <cstring>
#include <vector>

#include "esc/io/ethernet.h"
#include "released_soon.h"

namespace esc::io {
namespace {

constexpr std::string_view kAllowBpf =
    "allow the bpf system call, as the systemd drop-in /usr/share/escd/kernel-bypass.conf does";

int bpf(bpf_cmd command, bpf_attr& attributes) {
  return static_cast<int>(::syscall(SYS_bpf, command, &attributes, sizeof attributes));
}

// Returns zeroed attributes. The kernel rejects nonzero bytes in fields that a command does not use.
bpf_attr no_attributes() {
  bpf_attr attributes;
  std::memset(&attributes, 0, sizeof attributes);
  return attributes;
}

bpf_insn instruction(int code, int to, int from, std::size_t offset, std::uint32_t value) {
  bpf_insn made{};
  made.code = static_cast<std::uint8_t>(code);
  made.dst_reg = static_cast<std::uint8_t>(to) & 0xfu;
  made.src_reg = static_cast<std::uint8_t>(from) & 0xfu;
  made.off = static_cast<std::int16_t>(offset);
  made.imm = static_cast<std::int32_t>(value);
  return made;
}

// Assembles the program. Each failed check jumps to the end, which passes the packet to the kernel.
std::vector<bpf_insn> assemble(const PortRequest& wanted, int sockets) {
  constexpr int kContext = BPF_REG_1;
  constexpr int kQueue = BPF_REG_2;
  constexpr int kEnd = BPF_REG_3;
  constexpr int kField = BPF_REG_4;
  constexpr int kPacket = BPF_REG_5;
  std::vector<bpf_insn> code;
  std::vector<std::size_t> jumps;
  const auto load = [&](int size, int to, int from, std::size_t offset) {
    code.push_back(instruction(BPF_LDX | BPF_MEM | size, to, from, offset, 0));
  };
  const auto compute = [&](int operation, int to, int from, std::uint32_t value) {
    code.push_back(instruction(operation, to, from, 0, value));
  };
  const auto leave_if = [&](int test, int other, std::uint32_t value) {
    jumps.push_back(code.size());
    code.push_back(instruction(test, kField, other, 0, value));
  };
  const auto require = [&](int size, std::size_t offset, std::uint32_t value) {
    load(size, kField, kPacket, offset);
    leave_if(BPF_JMP32 | BPF_JNE, 0, value);
  };

  load(BPF_W, kPacket, kContext, offsetof(xdp_md, data));
  load(BPF_W, kEnd, kContext, offsetof(xdp_md, data_end));
  load(BPF_W, kQueue, kContext, offsetof(xdp_md, rx_queue_index));
  compute(BPF_ALU64 | BPF_MOV | BPF_X, kField, kPacket, 0);
  compute(BPF_ALU64 | BPF_ADD, kField, 0, kEnvelopeBytes);
  leave_if(BPF_JMP | BPF_JGT | BPF_X, kEnd, 0);
  require(BPF_H, 12, htons(0x0800));                 // IPv4
  require(BPF_B, 14, 0x45);                          // without options
  require(BPF_B, 23, IPPROTO_UDP);                   //
  require(BPF_W, 30, htonl(wanted.ip));              // to this address
  load(BPF_H, kField, kPacket, 20);                  //
  leave_if(BPF_JMP32 | BPF_JSET, 0, htons(0x3fff));  // no fragment
  load(BPF_H, kField, kPacket, 36);                  // the port
  compute(BPF_ALU | BPF_END | BPF_TO_BE, kField, 0, 16);
  compute(BPF_ALU | BPF_SUB, kField, 0, wanted.first_port);
  leave_if(BPF_JMP32 | BPF_JNE | BPF_X, kQueue, 0);
  // bpf_redirect_map(sockets, queue, XDP_PASS if the queue has no socket)
  compute(BPF_LD | BPF_DW, BPF_REG_1, BPF_PSEUDO_MAP_FD, static_cast<std::uint32_t>(sockets));
  compute(0, 0, 0, 0);
  compute(BPF_ALU64 | BPF_MOV, BPF_REG_3, 0, XDP_PASS);
  compute(BPF_JMP | BPF_CALL, 0, 0, BPF_FUNC_redirect_map);
  compute(BPF_JMP | BPF_EXIT, 0, 0, 0);

  for (const std::size_t jump : jumps) code[jump].off = static_cast<std::int16_t>(code.size() - jump - 1);
  compute(BPF_ALU64 | BPF_MOV, BPF_REG_0, 0, XDP_PASS);
  compute(BPF_JMP | BPF_EXIT, 0, 0, 0);
  return code;
}

Status rejected(const std::string& what, std::string_view fix) {
  const std::string why = std::strerror(errno);
  return fail(Errc::unsupported, what + " (" + why + "): " + std::string(fix));
}

}  // namespace

Status XdpProgram::attach(const PortRequest& wanted) {
  bpf_attr map = no_attributes();
  map.map_type = BPF_MAP_TYPE_XSKMAP;
  map.key_size = map.value_size = sizeof(std::uint32_t);
  map.max_entries = wanted.count;
  sockets_ = Descriptor(bpf(BPF_MAP_CREATE, map));
  if (!sockets_.valid()) return rejected("cannot create the BPF map of AF_XDP sockets", kAllowBpf);
  // The program reads only the headers, so it also works on packets that span several buffers.
  if (wanted.card.mtu > kXdpBufferMtu && load_and_link(wanted, BPF_F_XDP_HAS_FRAGS)) return {};
  return load_and_link(wanted, 0);
}

Status XdpProgram::load_and_link(const PortRequest& wanted, std::uint32_t flags) {
  const std::vector<bpf_insn> code = assemble(wanted, sockets_.get());
  bpf_attr program = no_attributes();
  program.prog_type = BPF_PROG_TYPE_XDP;
  program.prog_flags = flags;
  program.expected_attach_type = BPF_XDP;
  program.insns = reinterpret_cast<std::uintptr_t>(code.data());
  program.insn_cnt = static_cast<std::uint32_t>(code.size());
  program.license = reinterpret_cast<std::uintptr_t>("Apache-2.0");
  std::ranges::copy(std::string_view("escd_lane"), program.prog_name);
  program_ = Descriptor(bpf(BPF_PROG_LOAD, program));
  if (!program_.valid()) return rejected("cannot load the XDP program", kAllowBpf);

  bpf_attr link = no_attributes();
  link.link_create.prog_fd = static_cast<std::uint32_t>(program_.get());
  link.link_create.target_ifindex = wanted.card.index;
  link.link_create.attach_type = BPF_XDP;
  link_ = Descriptor(when_released(EBUSY, [&] { return bpf(BPF_LINK_CREATE, link); }));
  if (link_.valid()) return {};
  return rejected(
      wanted.card.name + " rejects the XDP program",
      "detach any other XDP program (ip link shows it); mlx5 needs lro and rx-gro-hw off (ethtool "
      "--features), and older drivers need an MTU of 3046 at most");
}

Status XdpProgram::add(std::uint32_t queue, int socket) {
  bpf_attr entry = no_attributes();
  entry.map_fd = static_cast<std::uint32_t>(sockets_.get());
  entry.key = reinterpret_cast<std::uintptr_t>(&queue);
  entry.value = reinterpret_cast<std::uintptr_t>(&socket);
  if (bpf(BPF_MAP_UPDATE_ELEM, entry) == 0) return {};
  return rejected("cannot add a socket to the XDP program's map", "see dmesg");
}

}  // namespace esc::io
