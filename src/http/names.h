// Names from lower modules that almost every function of this module uses.
#pragma once

#include "esc/async/task.h"
#include "esc/async_client/api_error.h"
#include "esc/async_client/kafka.h"
#include "esc/json/json.h"

namespace esc::http {

using async::Task;
using async::Tasks;
using async_client::ApiError;
using async_client::Kafka;
using async_client::Outcome;
using async_client::reject;
using json::Json;

}  // namespace esc::http
