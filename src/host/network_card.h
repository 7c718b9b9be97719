// Accesses the ring sizes and the interrupt moderation of a network card through SIOCETHTOOL.
#pragma once

#include "esc/host/machine.h"

namespace esc::host {

// The CardDriver of this machine.
[[nodiscard]] int call_card_driver(const std::string& interface, void* command);

[[nodiscard]] std::optional<std::string> read_card(const CardDriver& driver, const Location& location);
[[nodiscard]] Status write_card(const CardDriver& driver, const Location& location, const std::string& value);

}  // namespace esc::host
