// A pause of expiry after a start with a clock that is far ahead of the saved time.
#pragma once

#include "esc/base/units.h"

namespace esc::replica {

struct ExpiryPause {
  WallMs jump_ms = 0;  // the downtime, if the clock is right
  WallMs remaining_ms = 0;
};

}  // namespace esc::replica
