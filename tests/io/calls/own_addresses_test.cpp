// How find_host asks the kernel whether an address belongs to this machine.
#include "esc/io/own_addresses.h"

#include <netdb.h>

#include "fixtures.h"

namespace esc::io::test {
namespace {

using OwnAddressesCalls = CallsTest;

TEST_F(OwnAddressesCalls, an_address_is_tested_by_binding_to_any_port) {
  EXPECT_EQ(find_host("127.0.0.1"), HostPlace::here);
  EXPECT_EQ(seam.take(), calls({{"socket", AF_INET, SOCK_STREAM | SOCK_CLOEXEC},
                                {"bind", "socket", "127.0.0.1:0"},
                                {"close", "socket"}}));
}

TEST_F(OwnAddressesCalls, only_a_missing_address_or_family_means_another_machine) {
  for (const int error : {EADDRNOTAVAIL, EADDRINUSE, EACCES, EINVAL, EPERM}) {
    seam.fail("bind", error);
    EXPECT_EQ(find_host("127.0.0.1") == HostPlace::elsewhere, error == EADDRNOTAVAIL) << std::strerror(error);
  }
  for (const int error : kSocketErrors) {
    seam.fail("socket", error);
    EXPECT_EQ(find_host("127.0.0.1") == HostPlace::elsewhere, error == EAFNOSUPPORT) << std::strerror(error);
  }
}

TEST_F(OwnAddressesCalls, a_name_belongs_to_this_machine_if_one_of_its_addresses_does) {
  seam.resolve("node.test", {"192.0.2.1", "192.0.2.2"});
  seam.fail("bind", EADDRNOTAVAIL, {.times = kAlways});
  EXPECT_EQ(find_host("node.test"), HostPlace::elsewhere);
  seam.answer("bind", 0, {.containing = "192.0.2.2"});
  EXPECT_EQ(find_host("node.test"), HostPlace::here);
  for (const int error : {EAI_NONAME, EAI_AGAIN}) {
    seam.answer("getaddrinfo", error);
    EXPECT_EQ(find_host("node.test"), HostPlace::unknown);
  }
}

}  // namespace
}  // namespace esc::io::test
