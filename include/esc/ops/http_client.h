// An HTTP/1.1 client on libcurl: one request on a connection of its own, driven by an Asio event loop.
//
// The client follows no redirects, ignores proxy variables and .netrc, and does not decompress responses. It
// sends the target and the headers as they are given, except that it sets Host, Connection and Content-Length
// itself and never sends Transfer-Encoding or Expect.
//
// Threading: an object belongs to the thread that runs its event loop and never blocks that thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/ops/http_site.h"
#include "esc/ops/node_key.h"
#include "esc/pki/key_store.h"

namespace esc::ops {

enum class HttpSecurity : std::uint8_t {
  plaintext,
  unverified_tls,  // accepts any certificate
  verified_tls,    // trusts the system's CAs, or those in SSL_CERT_FILE and SSL_CERT_DIR
  node_key,        // TLS with a pre-shared key, which authenticates the server as a node of the cluster
};

// How the client reaches and verifies a server outside the cluster.
struct HttpsRoute {
  pki::Certificates cas{};          // the CAs to trust; if empty, the system's CAs are trusted
  std::string proxy{};              // http://HOST:PORT of an optional forward proxy that allows CONNECT
  std::string proxy_credentials{};  // USER:PASSWORD, or empty
};

// The options of one request. `connect_timeout` and `total_timeout` start after the host name has been
// resolved. Only the system resolver's own timeouts limit the name lookup.
struct HttpClientOptions {
  std::string authority;  // HOST, HOST:PORT or [IPV6]:PORT
  HttpSecurity security = HttpSecurity::verified_tls;
  std::size_t body_bytes_max = 0;  // limit for the response body; the header limit is 8 KiB
  Nanos connect_timeout = 0;       // for TCP and the TLS handshake
  Nanos total_timeout = 0;         // until the response is complete
  NodeKey node_key{};              // for HttpSecurity::node_key
  HttpsRoute route{};              // for HttpSecurity::verified_tls
};

class HttpClient {
 public:
  // Receives the response's status, content type and body. On failure, it receives Errc::timeout,
  // Errc::too_large, Errc::invalid_argument or Errc::closed. The callback may destroy the client.
  using Done = std::function<void(Result<HttpResponse>)>;

  explicit HttpClient(boost::asio::io_context& context);
  // Resets the connection unless close() has ended it. A pending callback is not called.
  ~HttpClient();
  HttpClient(const HttpClient&) = delete;
  HttpClient& operator=(const HttpClient&) = delete;

  // Sends the request. Call it only once per object. Only the request's body may contain line breaks. `done`
  // never runs before send() has returned. The connection stays open after the response.
  void send(const HttpClientOptions& options, HttpRequest request, Done done);
  // Returns whether the connection was established. If it was not, the server has not seen the request.
  [[nodiscard]] bool connected() const;
  // Closes the connection normally (with a FIN) after the response has arrived. The server can conclude from
  // the normal close that the client has read the response.
  void close();

 private:
  class Transfer;
  std::shared_ptr<Transfer> transfer_;
};

}  // namespace esc::ops
