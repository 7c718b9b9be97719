// A proxy between a client and this node: what the client calls the node, and what the proxy has left out.
//
// Pure. Proxies say it in fields that no page of a browser can add to what it asks for.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "esc/http/site.h"

namespace esc::http {

// "events.example" of "events.example, inner.example": what the first of several proxies has seen.
[[nodiscard]] std::string_view first_of(std::string_view field);

// "https://events.example/console": links in answers begin with it.
[[nodiscard]] std::string address_of(const ops::HttpRequest& request, bool tls);

// How a browser reaches this node, as far as its cookies go. A proxy can only add encryption: it speaks TLS
// with the node, too, or is on the node's machine, else there is no login.
struct BrowserRoute {
  bool is_encrypted = false;
  std::string path{};  // below which the browser finds the node: "/console"; empty: it has the whole host
};
[[nodiscard]] BrowserRoute browser_way(const ops::HttpRequest& request, bool tls);

// What a page of the console knows of its way to the node.
struct PageView {
  std::string address{};      // of the page, as the browser shows it
  bool has_websocket = true;  // one has come through
};

struct Omission {
  struct Line {
    std::string_view where;  // "nginx", "apache", "caddy", "traefik", or the node's own configuration
    std::string text;
  };
  std::string_view what;
  std::string effect;         // a sentence
  std::vector<Line> lines{};  // one of them is missing; a kind of proxy that needs none has none
};
[[nodiscard]] std::vector<Omission> left_out(const SiteOptions& options, const ops::HttpRequest& request,
                                             const PageView& page);

}  // namespace esc::http
