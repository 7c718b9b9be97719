// An answer of which has to be known whether its client has all of it.
//
// Who closes a connection has read everything, or its kernel says otherwise: so each delivery ends its
// connection. Threading: the server's thread.
#pragma once

#include <optional>

#include "../names.h"
#include "esc/async/alarm.h"
#include "esc/async_client/kafka.h"
#include "esc/ops/http_site.h"

namespace esc::http {

class Delivery {
 public:
  // The exchange lives until watch() has ended.
  Delivery(Kafka& kafka, ops::HttpExchange& exchange)
      : exchange_(exchange), known_(kafka.context()), over_(kafka.context()) {}
  Delivery(const Delivery&) = delete;
  Delivery& operator=(const Delivery&) = delete;

  // Until the answer is on its way.
  [[nodiscard]] Task<void> send(ops::HttpResponse answer);
  // Until it is known whether the client has it, or the client has had time enough.
  [[nodiscard]] Task<void> watch();
  // Asked by one at a time, after send(). A client that goes on without ending its connection has what has
  // arrived.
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
