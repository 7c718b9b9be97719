// Enforces client quotas on this node by throttling (docs/security.md). A request passes three steps:
//
//   recognize()  looks up the quotas that apply to the client
//   use()        charges bytes, request time or partition mutations
//   hold_up()    pauses reading from the client and returns the throttle time for the response
//
// A client's debt is the time that it must wait to be within its quota again (quota_meter.h). Reconnecting
// does not clear it. If a client opens a connection while it has a debt, the node delays the first response.
// While the debt exceeds kBacklogMax, the node rejects partition mutations and Produce requests (except
// those with acks=0).
//
// Each core meters its own connections and reports the usage to the other cores ten times a second, so a
// quota covers the whole node. A client can exceed its quota between two reports, but the next report adds
// the excess to its debt.
//
// Threading: one core. If the cluster has no quotas, each step costs one comparison.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/broker/client_identity.h"
#include "esc/broker/core_context.h"
#include "esc/catalog/quota_keys.h"
#include "quota_meter.h"

namespace esc::broker {

class Connection;

// One entity's usage of one quota, as one core reports it to the others. An entity is a user, a client id,
// both, or an IP address. `of.who` always names the actual client, even if the limit comes from a default
// quota.
struct QuotaUse {
  struct Of {
    catalog::QuotaKind kind{};
    catalog::QuotaEntity who{};
    auto operator<=>(const Of&) const = default;
  };
  Of of{};
  // The usage expressed as time (amount / rate).
  Nanos price = 0;
  double rate = 0;  // the rate used to compute `price`
};

// The meter shared by all connections of one quota entity.
struct SharedMeter {
  QuotaUse::Of of;
  QuotaMeter meter;
  double rate = 0;       // the current quota
  Nanos unreported = 0;  // usage not yet reported to the other cores
};

// The quotas that apply to one connection.
struct ClientQuotas {
  struct CoreShare {
    std::shared_ptr<SharedMeter> meter{};  // null if no quota of this kind applies
    double rate = 0;
  };
  std::uint64_t version = 0;  // quotas_version() at the time of the lookup, or 0 after drop_meters()
  std::string client_id{};
  std::array<CoreShare, catalog::kQuotaKeys.size()> shares{};  // by QuotaKind
  bool has_produced = false;

  // Releases the meters, which belong to one core. The next request looks them up again.
  void drop_meters() {
    version = 0;
    shares = {};
  }
};

class Quotas {
 public:
  // The largest debt at which the node still accepts a Produce request that expects a response. A longer
  // delay would be useless, because stock clients abandon a request within a minute and resend it on a new
  // connection.
  static constexpr Nanos kBacklogMax = 60 * kSecond;
  static constexpr std::string_view kProduceRejected =
      "the clients that share a producer_byte_rate are over a minute ahead of it: raise the quota, or use "
      "fewer producers or smaller requests";

  explicit Quotas(CoreContext& context);
  ~Quotas();
  Quotas(const Quotas&) = delete;
  Quotas& operator=(const Quotas&) = delete;

  [[nodiscard]] bool any() const { return !context_.cluster().catalog().quotas().empty(); }
  void recognize(Connection& client, std::string_view client_id);
  // Charges `amount` to the client's quota. `client` is null if the connection has closed.
  void use(const Connection* client, catalog::QuotaKind kind, double amount) {
    if (any()) count(client, kind, amount);
  }
  // Charges a Produce request to the client's quota. Returns false if the debt is too large to accept the
  // request. The caller must then drop the request and close the connection. A disconnect makes the client
  // resend all pending requests in order, whereas an error code would not.
  [[nodiscard]] bool admit_produce(Connection* client, std::uint32_t bytes, bool has_response) {
    return !any() || count_produce(client, bytes, has_response);
  }
  // Returns how long the client must wait to be within this quota.
  [[nodiscard]] Nanos debt(const Connection* client, catalog::QuotaKind kind) const;
  // Returns the size limit of one Fetch response, or UINT32_MAX if no quota applies.
  [[nodiscard]] std::uint32_t fetch_bytes_max(const Connection* client) const;
  // Throttles the connection if it is in debt, and returns throttle_time_ms for the response. `kind` is
  // the quota that applies in addition to request time.
  std::int32_t hold_up(Connection* client, std::optional<catalog::QuotaKind> kind);
  // Applies the connection rate quota to a new connection. Returns 0 if the connection is accepted. Otherwise
  // returns how long the caller must wait before it closes the connection.
  [[nodiscard]] Nanos reject_connection(const std::string& host);

  // Adds usage reported by another core.
  void add(const std::vector<QuotaUse>& uses);

 private:
  void count(const Connection* client, catalog::QuotaKind kind, double amount);
  [[nodiscard]] bool count_produce(Connection* client, std::uint32_t bytes, bool has_response);
  void delay_responses(Connection& client, Nanos wait) const;
  void charge(const std::shared_ptr<SharedMeter>& meter, Nanos price);
  [[nodiscard]] std::unique_ptr<ClientQuotas> find(const ClientIdentity& client, std::string_view client_id);
  [[nodiscard]] const std::shared_ptr<SharedMeter>& meter_of(QuotaUse::Of of);
  // Returns the meter for the entity and quota kind in `of`, after setting the meter's rate to `rate`.
  [[nodiscard]] const std::shared_ptr<SharedMeter>& meter_at(QuotaUse::Of of, double rate);
  void notify();

  CoreContext& context_;
  std::map<QuotaUse::Of, std::shared_ptr<SharedMeter>> meters_;
  Nanos next_sweep_ = 0;
  // The meters with usage that has not been reported to the other cores.
  std::vector<std::shared_ptr<SharedMeter>> unreported_;
  io::Timer timer_;  // armed while there is unreported usage
};

}  // namespace esc::broker
