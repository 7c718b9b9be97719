// Sends an HTTP response and determines whether the client has received all of it. REST consumers use this to
// commit only delivered records.
//
// Each delivery ends its connection. An orderly close by the client confirms the delivery, because its kernel
// resets a connection that is closed with unread data. Threading: the HTTP server's thread.
#pragma once

#include <optional>

#include "../names.h"
#include "esc/async/alarm.h"
#include "esc/async_client/kafka.h"
#include "esc/ops/http_site.h"

namespace esc::http {

class Delivery {
 public:
  // `exchange` must stay alive until watch() has returned.
  Delivery(Kafka& kafka, ops::HttpExchange& exchange)
      : exchange_(exchange), known_(kafka.context()), over_(kafka.context()) {}
  Delivery(const Delivery&) = delete;
  Delivery& operator=(const Delivery&) = delete;

  // Writes the response to the socket.
  [[nodiscard]] Task<void> send(ops::HttpResponse answer);
  // Waits until the outcome of the delivery is known or a timeout expires.
  [[nodiscard]] Task<void> watch();
  // Returns true if the client has received the response. If the client keeps the connection open, data that
  // has reached its machine counts as received. Call this after send(), from one coroutine at a time.
  [[nodiscard]] Task<bool> taken();

 private:
  Task<void> confirm();
  void decide(bool taken);

  ops::HttpExchange& exchange_;
  std::optional<bool> taken_;
  async::Alarm known_;
  async::Alarm over_;
};

}  // namespace esc::http
