// A small HTTP/1.1 listener for operators: a few read-only pages on a thread of its own.
//
// Asynchronous and bounded: one thread serves all connections, nobody waits for a slow client, and every
// resource has a limit (HttpLimits). GET and HEAD; 404 lists the pages, 405 names the methods, what cannot be
// understood is answered with 400 (431: too long a header) and closed. Bodies of requests for pages are never
// read. What is for none of the pages goes to the site, if there is one (http_site.h).
// No authentication: who reaches the address can read the pages that the site does not guard.
//
// Threading: start() and the destructor on one thread; the pages are made on the server's thread, one at a
// time. The destructor ends the thread; connections are closed where they are.
// Errors: start() fails with already_exists (the port is taken), invalid_argument, or io_error; every message
// names the cause and what to do. Later failures (no descriptors left) are waited out.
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
  std::string content_type;  // empty: none
  std::string body;
  std::vector<HttpField> fields{};  // more of them, or others than every answer has
  std::shared_ptr<void> held{};     // given up when the client has the answer
};

struct HttpPage {
  std::string path;     // "/metrics"; queries are ignored
  std::string meaning;  // one sentence, for who asks for a page that is not there
  std::function<HttpResponse()> make;
};

struct HttpLimits {
  std::uint32_t connections_max = 64;          // more are answered 503 and closed
  std::uint32_t header_bytes_max = 32 * 1024;  // includes the request line; a token can have 16 KiB
  std::uint32_t body_bytes_max = 2 * kMiB;     // of a request to the site
  Nanos request_timeout = 10 * kSecond;        // to send a whole request, from the end of the one before
  Nanos response_timeout = 30 * kSecond;       // to take a whole response
  Nanos silence_timeout = 300 * kSecond;       // between two parts of a body that the site takes as they come
};

struct HttpOptions {
  std::string host;                               // name, IPv4 or IPv6 address; "*": every address
  std::uint16_t port = 0;                         // 0: any free one
  const tls::Credentials* credentials = nullptr;  // outlive the server; null: no TLS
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

  [[nodiscard]] std::uint16_t port() const;  // the bound one

 private:
  class Impl;
  explicit HttpServer(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

}  // namespace esc::ops
