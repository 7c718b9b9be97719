// Names from lower modules that almost every function of this module uses.
#pragma once

#include "esc/async/task.h"
#include "esc/async_client/kafka.h"
#include "esc/async_client/trouble.h"
#include "esc/json/json.h"

namespace esc::http {

using async::Task;
using async::Tasks;
using async_client::Kafka;
using async_client::Outcome;
using async_client::refuse;
using async_client::Trouble;
using json::Json;

}  // namespace esc::http
