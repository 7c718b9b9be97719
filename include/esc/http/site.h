// Everything that a node offers over HTTP beside the pages of `ops`: the REST API, live streams, the console.
//
// What it knows of the cluster it asks of the nodes' brokers, as any client does. docs/reference/http-api.md
// describes it. Threading: that of ops::HttpSite; `kafka_address` is called on the server's thread.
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

// Who may ask for what: everybody, or, where a login is needed, who has logged in. /livez and /readyz are
// open in any case.
struct Access {
  bool read = false;
  bool changes = false;
  bool metrics = false;         // without a login, where one is needed
  bool takes_passwords = true;  // nobody else can read what comes: TLS, or only this machine
  std::vector<std::string>
      host_names{};  // by which browsers may call the node, beside addresses and localhost
};

struct SiteOptions {
  Access access;
  // Whoever has not logged in gets only the page where one does; any time, on the server's thread.
  std::function<bool()> requires_authentication = [] { return false; };
  std::function<ops::HttpResponse()> metrics_page{};  // of `ops`
  std::int32_t node = 0;                              // the number of this one
  std::string cluster_id{};                           // as clients are told it
  std::function<std::string()> kafka_address;         // where this node takes Kafka's clients; empty: not yet
  bool kafka_tls = false;                             // that port has TLS
  // For auth::node_access: as whom this node's services log in at brokers. The second is of before, while the
  // secret changes: a node that does not know the new one yet knows that. Empty: there is none.
  std::string secret{};
  std::string previous_secret{};
  // By which events get their time that come without one; any thread. Unless given: this machine's clock.
  std::function<WallMs()> time = wall_ms;
  const obs::Registry* metrics = nullptr;  // outlives the site
  std::shared_ptr<obs::HttpUsage> usage = std::make_shared<obs::HttpUsage>();
  // What the site measures all the time goes there; null: it measures nothing.
  std::shared_ptr<ops::History> history{};
  Nanos consumer_idle = 300 * kSecond;  // then it is given up
  bool tls = false;                     // clients come by https
  oauth::Issuers* issuers = nullptr;    // outlives the site; null if the node accepts no tokens
  WallMs sso_session_ms = 0;            // the lifetime of a session after single sign-on
  std::vector<std::string> administrator_groups{};
};

[[nodiscard]] std::shared_ptr<ops::HttpSite> make_site(SiteOptions options);

}  // namespace esc::http
