#include "network_card.h"

#include <linux/ethtool.h>
#include <linux/sockios.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <cerrno>
#include <cstring>

#include "esc/base/quantity.h"
#include "esc/io/descriptor.h"

namespace esc::host {
namespace {

// A driver reads and writes a whole structure, of which a location names one field.
class CardParameters {
 public:
  CardParameters(const CardDriver& driver, const Location& location) : driver_(driver), location_(location) {}

  // Returns the field with its current value, or null if the card has none.
  std::uint32_t* load() {
    if (!driver_ || call(ETHTOOL_GRINGPARAM, ETHTOOL_GCOALESCE) != 0) return nullptr;
    const std::pair<std::string_view, std::uint32_t*> fields[] = {
        {"rx-ring", &rings_.rx_pending},
        {"rx-ring-max", &rings_.rx_max_pending},
        {"tx-ring", &rings_.tx_pending},
        {"tx-ring-max", &rings_.tx_max_pending},
        {"adaptive-rx", &moderation_.use_adaptive_rx_coalesce},
        {"rx-usecs", &moderation_.rx_coalesce_usecs}};
    for (const auto& [key, field] : fields) {
      if (key == location_.key) return field;
    }
    return nullptr;
  }
  int store() { return call(ETHTOOL_SRINGPARAM, ETHTOOL_SCOALESCE); }

 private:
  int call(std::uint32_t for_rings, std::uint32_t for_moderation) {
    rings_.cmd = for_rings;
    moderation_.cmd = for_moderation;
    return location_.key.contains("ring") ? driver_(location_.path, &rings_)
                                          : driver_(location_.path, &moderation_);
  }

  const CardDriver& driver_;
  const Location& location_;
  ethtool_ringparam rings_{};
  ethtool_coalesce moderation_{};
};

}  // namespace

int call_card_driver(const std::string& interface, void* command) {
  const io::Descriptor socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request{};
  interface.copy(request.ifr_name, IFNAMSIZ - 1);
  request.ifr_data = static_cast<char*>(command);
  return ::ioctl(socket.get(), SIOCETHTOOL, &request) == 0 ? 0 : errno;
}

std::optional<std::string> read_card(const CardDriver& driver, const Location& location) {
  CardParameters parameters(driver, location);
  const std::uint32_t* const field = parameters.load();
  return field == nullptr ? std::nullopt : std::optional(std::to_string(*field));
}

Status write_card(const CardDriver& driver, const Location& location, const std::string& value) {
  CardParameters parameters(driver, location);
  std::uint32_t* const field = parameters.load();
  const auto number = parse_integer(value);
  if (field == nullptr || !number) return fail(Errc::not_found, "the network card has no such value");
  *field = static_cast<std::uint32_t>(*number);
  const int error = parameters.store();
  if (error == 0) return {};
  return fail(error == EOPNOTSUPP || error == EINVAL ? Errc::unsupported : Errc::io_error,
              std::string("the driver rejects the value: ") + std::strerror(error));
}

}  // namespace esc::host
