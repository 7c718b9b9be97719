// A full-duplex HTTP exchange for streaming produce requests. It reads JSON objects from the request body
// while it writes results to the response body.
//
// Reading and writing are independent, because some clients read nothing until they have sent the whole body.
// Threading: the HTTP server's thread.
#pragma once

#include <cstddef>
#include <string>

#include "../names.h"
#include "esc/async/alarm.h"
#include "esc/async_client/kafka.h"
#include "esc/json/json_objects.h"
#include "esc/ops/http_site.h"

namespace esc::http {

class DuplexExchange {
 public:
  static constexpr std::size_t kObjectBytesMax = 2 * kMiB;
  static constexpr std::size_t kResponseBytesMax = 4 * kMiB;  // buffered for a client that is not reading yet

  DuplexExchange(Kafka& kafka, ops::HttpExchange& exchange);
  DuplexExchange(const DuplexExchange&) = delete;
  DuplexExchange& operator=(const DuplexExchange&) = delete;

  // Waits for at least one object and returns the text of all that have arrived, or an empty string at the
  // end of the body. An object that is too long causes an error and ends the input.
  [[nodiscard]] Task<Outcome<std::string>> hear();
  // Returns true if the request body ends within a short wait, so that the response need not be streamed.
  [[nodiscard]] Task<bool> is_over();
  // Sends the response headers. Call it before say().
  [[nodiscard]] Task<void> begin();
  // Appends text to the response. Returns false if the client has disconnected.
  [[nodiscard]] Task<bool> say(std::string answers);
  // Waits until the client has had time to read the whole response.
  [[nodiscard]] Task<void> end();

 private:
  Task<void> read();
  Task<void> write();
  // Drains the rest of the request body. Closing a socket with unread data would reset the connection, and
  // the client could lose the last result.
  Task<void> discard();

  Kafka& kafka_;
  ops::HttpExchange& exchange_;
  json::JsonObjects objects_;
  std::string responses_;
  bool heard_all_ = false;  // true once read() has stopped reading the request body
  bool rejects_ = false;    // true if further input is rejected
  bool gone_ = false;       // true if the client has disconnected
  bool writing_ = false;
  async::Alarm heard_;  // rung when an object arrives or the input ends
  async::Alarm said_;   // rung when a write or discard() completes
  Tasks reading_;
  Tasks writing_now_;
};

}  // namespace esc::http
