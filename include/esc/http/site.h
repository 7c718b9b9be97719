// The HTTP application of a node: the REST API, live streams and the console. The `ops` module provides the
// server and the health checks. docs/reference/http-api.md describes the routes.
//
// The handlers reach the cluster through the Kafka protocol, like any other client.
//
// Threading: see ops::HttpSite. `kafka_address` is called on the HTTP server's thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "esc/base/units.h"
#include "esc/base/wall_clock.h"
#include "esc/obs/http_usage.h"
#include "esc/obs/metrics.h"
#include "esc/ops/history.h"
#include "esc/ops/http_site.h"

namespace esc::oauth {
class Issuers;
}

namespace esc::http {

// The kinds of requests that the HTTP port allows. `read` allows requests that read the cluster's data.
// `changes` additionally allows requests that modify it, such as creating a topic. If the node requires
// authentication, a client must also authenticate before it can make either kind of request. /livez and
// /readyz are always open.
struct Access {
  bool read = false;
  bool changes = false;
  bool metrics = false;  // if true, /metrics never requires authentication
  // True if clients may send passwords. This requires a port that uses TLS or is reachable only from this
  // machine.
  bool takes_passwords = true;
  // Host names that browsers may use for this node. IP addresses and localhost are always accepted.
  std::vector<std::string> host_names{};
};

struct SiteOptions {
  Access access;
  // Returns true if clients must authenticate. Unauthenticated clients then get only the login page. The
  // function is called on the HTTP server's thread, and its result may change at any time.
  std::function<bool()> requires_authentication = [] { return false; };
  std::function<ops::HttpResponse()> metrics_page{};  // renders /metrics
  std::int32_t node = 0;                              // this node's id
  std::string cluster_id{};                           // the id that Kafka clients see
  // Returns the address of this node's Kafka listener, or an empty string while the node starts.
  std::function<std::string()> kafka_address;
  std::string advertised_address{};  // the address that the node advertises for that listener
  bool kafka_tls = false;            // true if the Kafka listener uses TLS
  // The cluster secret, from which auth::node_access derives the credentials for connections to brokers.
  // `previous_secret` is set only during a rotation, to reach nodes that do not have the new secret yet.
  std::string secret{};
  std::string previous_secret{};
  // The clock for session expiry and for records that have no timestamp. Any thread may call it.
  std::function<WallMs()> time = wall_ms;
  const obs::Registry* metrics = nullptr;  // outlives the site
  std::shared_ptr<obs::HttpUsage> usage = std::make_shared<obs::HttpUsage>();
  // Stores the periodic measurements of the cluster. If it is null, no measurements are taken.
  std::shared_ptr<ops::History> history{};
  Nanos consumer_idle = 300 * kSecond;  // a REST consumer expires after this idle time
  bool tls = false;                     // true if the HTTP port uses TLS
  oauth::Issuers* issuers = nullptr;    // outlives the site; null if the node accepts no tokens
  WallMs sso_session_ms = 0;            // the lifetime of a session after single sign-on
};

[[nodiscard]] std::shared_ptr<ops::HttpSite> make_site(SiteOptions options);

}  // namespace esc::http
