// Support for reverse proxies. These functions reconstruct the URL by which a client reaches this node, and
// detect mistakes in the proxy's configuration.
//
// They rely on the X-Forwarded-* headers, which a page of another origin cannot add to a request.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "esc/http/site.h"

namespace esc::http {

// Returns the first value of a comma-separated header, which comes from the proxy nearest to the client.
[[nodiscard]] std::string_view first_of(std::string_view field);

// Returns the base URL for links in responses, for example "https://events.example/console".
[[nodiscard]] std::string address_of(const ops::HttpRequest& request, bool tls);

// The properties of a browser's connection that determine cookie attributes. `is_encrypted` is true if the
// connection to this node uses TLS, or if a proxy's headers report that the browser uses HTTPS. A login
// through a proxy works only if the proxy connects to the node with TLS or runs on the node's machine.
struct BrowserRoute {
  bool is_encrypted = false;
  std::string path{};  // the proxy's path prefix, such as "/console"; empty if there is none
};
[[nodiscard]] BrowserRoute browser_route(const ops::HttpRequest& request, bool tls);

// The properties of the connection to the node, as the console observes them in the browser.
struct PageView {
  std::string address{};      // the page's URL in the browser
  bool has_websocket = true;  // true if a WebSocket connection has succeeded
};

// A setting that is missing from the configuration of the proxy or the node.
struct Omission {
  struct Line {
    std::string_view where;  // "nginx", "apache", "caddy", "traefik", or the node's own configuration
    std::string text;
  };
  std::string_view what;
  std::string effect;         // a sentence that describes the consequence
  std::vector<Line> lines{};  // the configuration line to add, for each kind of proxy that needs one
};
// Compares the console's report with the request's headers, and returns the missing settings.
[[nodiscard]] std::vector<Omission> missing_proxy_settings(const SiteOptions& options,
                                                           const ops::HttpRequest& request,
                                                           const PageView& page);

}  // namespace esc::http
