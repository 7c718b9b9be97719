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
  // The limit on response data that is buffered for a client that is not reading yet. Above the limit, say()
  // waits.
  static constexpr std::size_t kResponseBytesMax = 4 * kMiB;

  DuplexExchange(Kafka& kafka, ops::HttpExchange& exchange);
  DuplexExchange(const DuplexExchange&) = delete;
  DuplexExchange& operator=(const DuplexExchange&) = delete;

  // Waits until at least one complete JSON object has arrived, and returns the text of all complete objects.
  // Returns an empty string at the end of the body. An object that exceeds kObjectBytesMax causes an error
  // and ends the input.
  [[nodiscard]] Task<Outcome<std::string>> hear();
  // Waits briefly for the end of the request body and returns true if the body has ended. In that case the
  // response does not have to be streamed.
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
  async::Alarm heard_;  // Signaled when an object arrives or the input ends.
  async::Alarm said_;   // Signaled when a write or discard() completes.
  Tasks reading_;
  Tasks writing_now_;
};

}  // namespace esc::http
