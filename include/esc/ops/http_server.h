// An asynchronous HTTP/1.1 server that serves all connections on one dedicated thread. A slow client does not
// delay other clients, and HttpLimits bounds every resource.
//
// The server itself handles pages, which are read-only endpoints such as /metrics. Pages accept GET and HEAD,
// and request bodies for them are never read. All other requests go to an optional handler, the site
// (http_site.h). The server does no authentication, so a page is public unless the site guards it.
//
// A 404 response lists the pages, and a 405 response lists the allowed methods. The server responds to a
// malformed request with 400 and to an oversized header with 431, and then closes the connection.
//
// Threading: call start() and the destructor on the same thread. Pages are generated one at a time on the
// server's thread. The destructor stops that thread and closes all connections immediately.
//
// Errors: start() fails with already_exists (the port is in use), invalid_argument or io_error. If accepting
// a connection fails later, for example for lack of file descriptors, the server pauses and retries.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "esc/base/result.h"
#include "esc/base/units.h"

namespace esc::tls {
class Credentials;
}

namespace esc::obs {
class HttpUsage;
}

namespace esc::ops {

struct HttpField {
  std::string name;
  std::string value;
};

struct HttpResponse {
  unsigned status = 200;
  std::string content_type;  // the header is omitted if this is empty
  std::string body;
  std::vector<HttpField> fields{};  // headers that add to or replace the default headers
  std::shared_ptr<void> held{};     // a resource that is released after the response is written
};

struct HttpPage {
  std::string path;     // such as "/metrics"; the query string is ignored
  std::string meaning;  // the page's description in a 404 response
  std::function<HttpResponse()> make;
};

struct HttpLimits {
  std::uint32_t connections_max = 64;  // further connections get 503 and are closed
  // The size limit for the request line and all headers. It leaves room for a bearer token of 16 KiB.
  std::uint32_t header_bytes_max = 32 * 1024;
  std::uint32_t body_bytes_max = 2 * kMiB;  // limit for a request to the site
  Nanos request_timeout = 10 * kSecond;     // time to receive a request, from the end of the previous one
  Nanos response_timeout = 30 * kSecond;    // time for the client to read a whole response
  Nanos silence_timeout = 300 * kSecond;    // longest pause in a streamed request body
};

struct HttpOptions {
  std::string host;                               // name, IPv4 or IPv6 address, or "*" for all addresses
  std::uint16_t port = 0;                         // 0 selects a free port
  const tls::Credentials* credentials = nullptr;  // must outlive the server; null disables TLS
  HttpLimits limits{};
  std::function<void()> prepare_thread;  // runs first on the server's thread; may be empty
  obs::HttpUsage* usage = nullptr;       // outlives the server; may be null
};

class HttpSite;

class HttpServer {
 public:
  [[nodiscard]] static Result<std::unique_ptr<HttpServer>> start(HttpOptions options,
                                                                 std::vector<HttpPage> pages,
                                                                 std::shared_ptr<HttpSite> site = nullptr);
  ~HttpServer();
  HttpServer(const HttpServer&) = delete;
  HttpServer& operator=(const HttpServer&) = delete;

  [[nodiscard]] std::uint16_t port() const;  // the bound port

 private:
  class Impl;
  explicit HttpServer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace esc::ops
