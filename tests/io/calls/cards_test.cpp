// The ioctls that describe a network interface, and what remains known when one fails.
#include <ifaddrs.h>
#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <netdb.h>

#include "esc/io/ports.h"
#include "fixtures.h"

namespace esc::io::test {
namespace {

struct CardsCalls : CallsTest {
  static Which request(unsigned long number, int times = 1) {
    return {.containing = ", " + std::to_string(number) + ")", .times = times};
  }
};

TEST_F(CardsCalls, an_interface_is_described_by_ioctls_on_one_socket) {
  EXPECT_TRUE(find_card("lo"));
  std::string expected = calls({{"socket", AF_INET, SOCK_DGRAM | SOCK_CLOEXEC}});
  for (const int what : {SIOCGIFINDEX, SIOCGIFFLAGS, SIOCGIFMTU, SIOCGIFHWADDR, SIOCGIFADDR, SIOCETHTOOL,
                         SIOCETHTOOL, SIOCETHTOOL})
    expected += calls({{"ioctl", "socket", what}});
  EXPECT_EQ(seam.take(), expected + calls({{"close", "socket"}}));
}

TEST_F(CardsCalls, there_is_no_interface_without_a_socket_or_an_index) {
  for (const int error : kSocketErrors) {
    seam.fail("socket", error);
    EXPECT_FALSE(find_card("lo"));
  }
  seam.fail("ioctl", ENODEV, request(SIOCGIFINDEX));
  EXPECT_FALSE(find_card("lo"));
}

TEST_F(CardsCalls, another_failed_ioctl_leaves_only_its_own_field_unknown) {
  for (const int what : {SIOCGIFFLAGS, SIOCGIFMTU, SIOCGIFHWADDR, SIOCGIFADDR}) {
    seam.fail("ioctl", what == SIOCGIFADDR ? EADDRNOTAVAIL : ENODEV, request(what));
    const Card card = find_card("lo").value();
    EXPECT_EQ(card.is_up, what != SIOCGIFFLAGS);
    EXPECT_EQ(card.mtu > 0, what != SIOCGIFMTU);
    EXPECT_EQ(card.ip, what == SIOCGIFADDR ? 0 : INADDR_LOOPBACK);
    EXPECT_FALSE(card.is_ethernet);
  }
}

TEST_F(CardsCalls, the_queues_and_the_driver_come_from_ethtool_if_it_answers) {
  const auto driver = [](const Call& call) {
    void* const answer = call.pointer<ifreq>(2)->ifr_data;
    if (*static_cast<std::uint32_t*>(answer) == ETHTOOL_GDRVINFO) {
      std::strcpy(static_cast<ethtool_drvinfo*>(answer)->driver, "ice");
    } else if (*static_cast<std::uint32_t*>(answer) == ETHTOOL_GCHANNELS) {
      *static_cast<ethtool_channels*>(answer) = {.rx_count = 2, .tx_count = 1, .combined_count = 4};
    } else if (*static_cast<std::uint32_t*>(answer) == ETHTOOL_GRINGPARAM) {
      static_cast<ethtool_ringparam*>(answer)->rx_pending = 2048;
    }
    return 0;
  };
  seam.replace("ioctl", driver, request(SIOCETHTOOL, 3));
  Card card = find_card("lo").value();
  EXPECT_EQ(card.driver + " " + std::to_string(card.queues), "ice 6");
  EXPECT_EQ(card.receive_ring, 2048u);
  for (const int error : {EOPNOTSUPP, EPERM, ENODEV}) {
    seam.fail("ioctl", error, request(SIOCETHTOOL, 3));
    card = find_card("lo").value();
    EXPECT_EQ(card.driver + " " + std::to_string(card.queues), " 1");
  }
}

TEST_F(CardsCalls, an_address_has_no_interface_if_the_interfaces_cannot_be_listed) {
  for (const int error : {EMFILE, ENOMEM, EAFNOSUPPORT}) {
    seam.fail("getifaddrs", error);
    EXPECT_FALSE(card_of(0xc0000201));
    EXPECT_EQ(seam.take(), calls({{"getifaddrs"}}));
  }
}

TEST_F(CardsCalls, the_ipv4_address_of_a_name_is_its_first_one) {
  seam.resolve("node.test", {"::1", "127.0.0.2", "127.0.0.3"});
  EXPECT_EQ(find_ipv4("node.test").value_or(0), INADDR_LOOPBACK + 1);
  seam.answer("getaddrinfo", EAI_AGAIN);
  EXPECT_FALSE(find_ipv4("node.test"));
}

}  // namespace
}  // namespace esc::io::test
