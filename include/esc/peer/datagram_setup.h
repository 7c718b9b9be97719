// What the lanes of one core's links have in common: their port, and their metrics.
#pragma once

#include <cstdint>

#include "esc/base/bug_injection.h"

namespace esc::io {
class Datagrams;
}  // namespace esc::io
namespace esc::obs {
class Counter;
class Gauge;
class Scope;
}  // namespace esc::obs

namespace esc::peer {

enum class InjectedBug : std::uint8_t {
  none,
  not_resent,         // a send by TCP does not take along the parcels that are open
  mark_forgotten,     // TCP goes on without saying where
  frames_counted,     // a parcel is whole when enough frames have come, whichever they are
  held_acknowledged,  // a parcel that waits for an earlier one is acknowledged
  never_late,         // what is not acknowledged stays open
  token_kept,         // a link takes the datagrams of the one before it
};

struct DatagramMetrics {
  explicit DatagramMetrics(obs::Scope& scope);
  obs::Counter& small_by_datagram;
  obs::Counter& small_by_tcp;
  obs::Counter& resent_late;
  obs::Counter& resent_followed;
  obs::Counter& rejected;
  obs::Counter& broken;
  obs::Gauge& open;
};

// Both outlive the links.
struct DatagramSetup {
  io::Datagrams* port = nullptr;  // null: all goes by TCP
  DatagramMetrics* metrics = nullptr;
  BugInjection<InjectedBug> injected_bug;
};

}  // namespace esc::peer
