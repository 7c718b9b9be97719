// Env bundles a core's disk, network, clock and random number generator. Components receive it explicitly, so
// that the simulator can substitute its own implementations.
#pragma once

#include "esc/base/prng.h"
#include "esc/io/clock.h"
#include "esc/io/disk.h"
#include "esc/io/net.h"
#include "esc/io/transport.h"

namespace esc::io {

struct Env {
  Disk& disk;
  Files& files;
  Net& net;              // client connections
  Transport& transport;  // connections to other nodes
  Clock& clock;
  Prng& prng;
};

}  // namespace esc::io
