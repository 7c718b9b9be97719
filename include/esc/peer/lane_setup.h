// What the lanes of one core's links have in common: their port, and their metrics.
#pragma once

#include <cstdint>

#include "esc/base/planted.h"

namespace esc::io {
class Datagrams;
}  // namespace esc::io
namespace esc::obs {
class Counter;
class Gauge;
class Scope;
}  // namespace esc::obs

namespace esc::peer {

enum class Plant : std::uint8_t {
  none,
  not_poured,         // a send by TCP does not take along the parcels that are open
  mark_forgotten,     // TCP goes on without saying where
  frames_counted,     // a parcel is whole when enough frames have come, whichever they are
  held_acknowledged,  // a parcel that waits for an earlier one is acknowledged
  never_late,         // what is not acknowledged stays open
  token_kept,         // a link takes the datagrams of the one before it
};

struct LaneMetrics {
  explicit LaneMetrics(obs::Scope& scope);
  obs::Counter& small_by_lane;
  obs::Counter& small_by_tcp;
  obs::Counter& poured_late;
  obs::Counter& poured_followed;
  obs::Counter& refused;
  obs::Counter& broken;
  obs::Gauge& open;
};

// Both outlive the links.
struct LaneSetup {
  io::Datagrams* port = nullptr;  // null: all goes by TCP
  LaneMetrics* metrics = nullptr;
  Planted<Plant> plant;
};

}  // namespace esc::peer
