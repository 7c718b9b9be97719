// Sends an HTTP response and determines whether the client has received all of it. REST consumers use this to
// commit only delivered records.
//
// The connection is closed after each such response. If a client closes a socket that has unread data, its
// kernel sends a TCP reset instead of a FIN. A FIN therefore confirms that the client has read the response.
//
// Threading: the HTTP server's thread.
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
  std::optional<bool> taken_;  // whether the client received the response; nullopt while unknown
  async::Alarm known_;         // wakes taken() when the outcome is known
  async::Alarm over_;          // wakes watch() when the outcome is known
};

}  // namespace esc::http
