// A WebSocket (RFC 6455) for text messages. The interface confines Beast's WebSocket code to one source file,
// because it is slow to compile.
#pragma once

#include <boost/beast/http/message.hpp>
#include <boost/beast/http/string_body.hpp>
#include <memory>
#include <string>

#include "client_stream.h"
#include "esc/ops/http_site.h"

namespace esc::ops {

class WebSocket {
 public:
  using Request = boost::beast::http::request<boost::beast::http::string_body>;

  // Accepts the upgrade request. `owner` must own `request`, and is kept alive until `opened` has run.
  [[nodiscard]] static std::unique_ptr<WebSocket> open(ClientStream stream, const Request& request,
                                                       std::shared_ptr<void> owner,
                                                       HttpExchange::Sent opened);
  virtual ~WebSocket() = default;
  virtual void send(std::string message, std::shared_ptr<void> owner, HttpExchange::Sent sent) = 0;
  virtual void receive(std::shared_ptr<void> owner, HttpExchange::Received received) = 0;
  // Sends a Close frame, because browsers treat any other disconnect as an error. If a send is still pending,
  // closes the socket immediately instead.
  virtual void close(std::shared_ptr<void> owner) = 0;
};

}  // namespace esc::ops
