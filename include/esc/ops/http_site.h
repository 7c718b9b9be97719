// The interface between HttpServer and an application, called the site. The site handles all requests except
// those for the server's simple pages, such as /metrics. Unlike a page, it can read request bodies, respond
// asynchronously and stream responses.
//
// Threading: the server's thread, except for HttpSite::begin().
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/ops/http_server.h"

namespace boost::asio {
class io_context;
}

namespace esc::ops {

struct HttpRequest {
  std::string method;
  std::string target;  // path and query as received, without scheme and host
  std::vector<HttpField> fields;
  std::string body;
  std::string peer{};  // the IP address at the other end of the connection

  // Returns the value of the first header with this name, ignoring case, or an empty string if there is none.
  [[nodiscard]] std::string_view field(std::string_view name) const;
};

// One request and its response. The site responds by calling exactly one of respond(), deliver(), begin() and
// open_socket(). Releasing the exchange without a response closes the connection.
//
// A callback never runs before the function that received it has returned.
class HttpExchange {
 public:
  // The argument is false if the client has disconnected or timed out.
  using Sent = std::function<void(bool)>;
  // Receives a WebSocket message or a part of the request body, or nullopt at the end or after a disconnect.
  using Received = std::function<void(std::optional<std::string>)>;

  virtual ~HttpExchange() = default;
  [[nodiscard]] virtual const HttpRequest& request() const = 0;

  // Sends a complete response.
  virtual void respond(HttpResponse answer) = 0;

  // Sends a complete response whose receipt can be checked with confirm(). `written` runs when the response
  // has been written to the socket. The connection serves no further requests.
  virtual void deliver(HttpResponse answer, Sent written) = 0;
  // Waits for the client to close the connection after deliver(). `taken` receives true after an orderly
  // close, which shows that the client has read the whole response.
  virtual void confirm(Sent taken) = 0;
  // Returns true if the client's TCP stack has acknowledged the whole response. Use it while confirm() is
  // pending.
  [[nodiscard]] virtual bool arrived() = 0;

  // Starts a streaming response by sending its header. Use send() for the body. The response ends when the
  // exchange is destroyed.
  virtual void begin(HttpResponse head, Sent begun) = 0;
  // Upgrades the connection to a WebSocket for text messages. `opened` receives false if that fails.
  virtual void open_socket(Sent opened) = 0;

  // Sends a part of a streaming response, or a WebSocket message. Only one send may be pending.
  virtual void send(std::string part, Sent sent) = 0;
  // Reads a WebSocket message, or the next part of a streamed request body. Only one read may be pending.
  virtual void receive(Received received) = 0;
  // Returns true if the client has disconnected during a streaming response.
  [[nodiscard]] virtual bool gone() const = 0;
  // Closes the connection. Pending sends and reads fail.
  virtual void close() = 0;
};

class HttpSite {
 public:
  virtual ~HttpSite() = default;
  // The server calls this once, before its thread starts. The context outlives the site, and is stopped
  // before the site is destroyed.
  virtual void begin(boost::asio::io_context& context) = 0;
  // Returns true if the page at this path needs authorization. The server then passes requests for the page
  // to the site instead of handling them itself.
  [[nodiscard]] virtual bool guards(std::string_view /*path*/) { return false; }
  // Checks a request before its body is read. Returns a response to reject it, or nullopt to accept it. The
  // server replaces an empty 404 response with its list of pages.
  [[nodiscard]] virtual std::optional<HttpResponse> reject(const HttpRequest& head) = 0;
  // Chooses how a request body of unknown length is read. If the result is true, the site reads the body in
  // parts with HttpExchange::receive(), and no size limit applies. Otherwise, the server reads the whole body
  // before it calls serve().
  [[nodiscard]] virtual bool streams(const HttpRequest& head) = 0;
  virtual void serve(std::shared_ptr<HttpExchange> exchange) = 0;
};

}  // namespace esc::ops
