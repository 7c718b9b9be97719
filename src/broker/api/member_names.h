// The client details that the coordinator records for a consumer group member.
#pragma once

#include <string>

#include "esc/broker/broker.h"

namespace esc::broker {

struct MemberNames {
  std::string client_id;
  std::string client_host;
  std::string unique;  // random part of a new member's id
};

// Returns a random (version 4) UUID.
inline std::string unique_name(Prng& prng) {
  constexpr std::string_view kDigits = "0123456789abcdef";
  std::string name;
  std::uint64_t random = 0;
  for (std::size_t i = 0; i < 32; ++i, random >>= 4) {
    if (i % 16 == 0) random = prng.next();
    if (i == 8 || i == 12 || i == 16 || i == 20) name += '-';
    const std::size_t digit = i == 12 ? 4 : i == 16 ? 8 + (random & 3) : random & 15;
    name += kDigits[digit];
  }
  return name;
}

inline MemberNames member_names(Broker& broker, const Request& request) {
  MemberNames names;
  names.client_id = request.header.client_id.value_or("");
  // Use Kafka's format, which is "/" followed by the address without the port.
  const std::string& address = request.client().address;
  if (!address.empty()) names.client_host = "/" + address.substr(0, address.rfind(':'));
  names.unique = unique_name(broker.context().env().prng);
  return names;
}

}  // namespace esc::broker
