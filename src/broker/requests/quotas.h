// How much clients may take from this node, and how long who has taken more has to wait (docs/security.md).
//
//   recognize()  a request comes: which quotas count for its client
//   use()        it takes bytes, time or partitions
//   hold_up()    its answer leaves, and tells how long nothing more is read from the client
//
// Debt is never forgotten. A client could escape hold_up() by reconnecting, so a connection that starts in
// debt gets its first response late, and requests are rejected while the debt is above kBacklogMax.
//
// Each core counts for itself, and tells the others ten times a second what was used. So all of them know
// what a user owes, wherever he is connected; what he gets too much meanwhile he pays for later.
//
// Threading: one core. As long as the cluster has no quotas, each of these is one comparison.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "../settings/quota_keys.h"
#include "esc/broker/client_identity.h"
#include "esc/broker/core_context.h"
#include "esc/wire/api.h"
#include "quota_meter.h"

namespace esc::broker {

class Connection;

// One thing that somebody has used: the entity has his names, never the default.
struct QuotaUse {
  struct Of {
    QuotaKind kind{};
    replica::QuotaEntity who{};
    auto operator<=>(const Of&) const = default;
  };
  Of of{};
  Nanos price = 0;
  double rate = 0;  // at which the price was computed
};

// What all connections of an entity use together.
struct SharedMeter {
  QuotaUse::Of of;
  QuotaMeter meter;
  double rate = 0;   // at which the debt is paid
  Nanos untold = 0;  // of it the other cores do not know
};

// The quotas that count for the client of a connection.
struct ClientQuotas {
  struct CoreShare {
    std::shared_ptr<SharedMeter> meter{};  // null: none
    double rate = 0;
  };
  std::uint64_t version = 0;  // of the catalog's quotas
  std::string client_id{};
  std::array<CoreShare, kQuotaKeys.size()> shares{};  // by QuotaKind
  bool has_produced = false;
};

class Quotas {
 public:
  // Stock clients give up on a request after a minute at most, and send it again on a new connection.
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
  // Null: the client has gone.
  void use(const Connection* client, QuotaKind kind, double amount) {
    if (any()) count(client, kind, amount);
  }
  // Counts a Produce request. False: the caller must drop it and close the connection. The client then sends
  // all pending requests again in their order, which it would not do after an error code.
  [[nodiscard]] bool admit_produce(Connection* client, std::uint32_t bytes, bool has_response) {
    return !any() || count_produce(client, bytes, has_response);
  }
  // How long the client would have to wait now.
  [[nodiscard]] Nanos debt(const Connection* client, QuotaKind kind) const;
  // What the client may get at once; UINT32_MAX: as much as it wants.
  [[nodiscard]] std::uint32_t fetch_bytes_max(const Connection* client) const;
  // Returns the milliseconds for the answer.
  std::int32_t hold_up(Connection* client, wire::ApiKey api);
  // A client comes from this address. 0: it may; or how long it shall take until it hears that it may not.
  [[nodiscard]] Nanos reject_connection(const std::string& host);

  // What was used at another core.
  void add(const std::vector<QuotaUse>& uses);

 private:
  void count(const Connection* client, QuotaKind kind, double amount);
  [[nodiscard]] bool count_produce(Connection* client, std::uint32_t bytes, bool has_response);
  void delay_responses(Connection& client, Nanos wait) const;
  void charge(const std::shared_ptr<SharedMeter>& meter, Nanos price);
  [[nodiscard]] std::unique_ptr<ClientQuotas> find(const ClientIdentity& client, std::string_view client_id);
  [[nodiscard]] const std::shared_ptr<SharedMeter>& meter_of(QuotaUse::Of of);
  // The same meter, whose debt is paid at this rate from now on.
  [[nodiscard]] const std::shared_ptr<SharedMeter>& meter_at(QuotaUse::Of of, double rate);
  void notify();

  CoreContext& context_;
  std::map<QuotaUse::Of, std::shared_ptr<SharedMeter>> meters_;
  Nanos next_sweep_ = 0;
  std::vector<std::shared_ptr<SharedMeter>> untold_;
  io::Timer timer_;  // armed while there are some
};

}  // namespace esc::broker
