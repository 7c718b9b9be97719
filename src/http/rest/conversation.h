// A request that goes on while it is answered: JSON objects come in, and answers go out.
//
// Neither waits for the other: some clients read no answer before they have sent all. Threading: the server's
// thread.
#pragma once

#include <cstddef>
#include <string>

#include "../names.h"
#include "esc/async/alarm.h"
#include "esc/async_client/kafka.h"
#include "esc/json/json_objects.h"
#include "esc/ops/http_site.h"

namespace esc::http {

class Conversation {
 public:
  static constexpr std::size_t kObjectBytesMax = 2 * kMiB;
  static constexpr std::size_t kResponseBytesMax = 4 * kMiB;  // held for a client that reads later

  Conversation(Kafka& kafka, ops::HttpExchange& exchange);
  Conversation(const Conversation&) = delete;
  Conversation& operator=(const Conversation&) = delete;

  // The objects that have come since, at least one. Empty: that was all. Trouble: one is too long, and ends
  // it.
  [[nodiscard]] Task<Outcome<std::string>> hear();
  // Nothing more comes, as can be seen at once: an ordinary answer will do.
  [[nodiscard]] Task<bool> is_over();
  // Before anything is said.
  [[nodiscard]] Task<void> begin();
  // False: the client has gone.
  [[nodiscard]] Task<bool> say(std::string answers);
  // Until the client has had time to take all.
  [[nodiscard]] Task<void> end();

 private:
  Task<void> read();
  Task<void> write();
  Task<void> discard();

  Kafka& kafka_;
  ops::HttpExchange& exchange_;
  json::JsonObjects objects_;
  std::string responses_;
  bool heard_all_ = false;
  bool rejects_ = false;  // what still comes
  bool gone_ = false;
  bool writing_ = false;
  async::Alarm heard_;
  async::Alarm said_;
  Tasks reading_;
  Tasks writing_now_;
};

}  // namespace esc::http
