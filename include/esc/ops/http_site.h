// What answers the requests that are for none of the pages: with bodies, with time to think, or without an
// end. The pages stay as they are: cheap, and answered at once.
//
// Threading: the server's thread, all of it.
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
  std::string target;  // path and query as they came, without scheme and host
  std::vector<HttpField> fields;
  std::string body;
  std::string peer{};  // the IP address at the other end of the connection

  // The value of the first field of that name, whatever its capitals; empty when there is none.
  [[nodiscard]] std::string_view field(std::string_view name) const;
};

// One request, and the way back to who asked. Give it up without an answer, and the connection ends.
class HttpExchange {
 public:
  // False: the client has gone, or was too slow.
  using Sent = std::function<void(bool)>;
  // One whole message, or a part of a body; nothing at the end, or when the client has gone.
  using Received = std::function<void(std::optional<std::string>)>;

  virtual ~HttpExchange() = default;
  [[nodiscard]] virtual const HttpRequest& request() const = 0;

  // Either this, once...
  virtual void respond(HttpResponse answer) = 0;

  // ...or one of which has to be known whether the client has it all. `written`: it is on its way. The
  // connection ends with it.
  virtual void deliver(HttpResponse answer, Sent written) = 0;
  // After that. True: the client has ended the connection as one does who has read everything.
  virtual void confirm(Sent taken) = 0;
  // Until then: everything is on the client's machine, at least.
  [[nodiscard]] virtual bool arrived() = 0;

  // ...or an answer without an end: its head, then parts, one at a time. It ends with the exchange.
  virtual void begin(HttpResponse head, Sent begun) = 0;
  // ...or a WebSocket, of text messages. `opened` may come with false.
  virtual void open_socket(Sent opened) = 0;

  // `sent`, like the others, never comes before this has returned.
  virtual void send(std::string part, Sent sent) = 0;
  // Of a WebSocket, or the next part of a body that streams: one at a time, never before this has returned.
  virtual void receive(Received received) = 0;
  // The client of an answer without an end has left.
  [[nodiscard]] virtual bool gone() const = 0;
  // Ends the connection; what is being sent or received fails.
  virtual void close() = 0;
};

class HttpSite {
 public:
  virtual ~HttpSite() = default;
  // Once, before the server's thread starts. The context outlives the site, and nothing of it runs any more
  // when the site is destroyed.
  virtual void begin(boost::asio::io_context& context) = 0;
  // The site answers what is for this page: it knows who may read it.
  [[nodiscard]] virtual bool guards(std::string_view /*path*/) { return false; }
  // Before the body is read: an answer when it shall not be. 404 without a body is answered with the list of
  // the pages.
  [[nodiscard]] virtual std::optional<HttpResponse> reject(const HttpRequest& head) = 0;
  // Of a body whose length is not known: the site takes it part by part, however long it is. Else it gets
  // requests with their whole bodies.
  [[nodiscard]] virtual bool streams(const HttpRequest& head) = 0;
  virtual void serve(std::shared_ptr<HttpExchange> exchange) = 0;
};

}  // namespace esc::ops
