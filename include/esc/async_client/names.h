// Names from lower modules that almost every function of this module uses.
#pragma once

#include "esc/async/task.h"

namespace esc::async_client {

using async::Task;
using async::Tasks;

}  // namespace esc::async_client
