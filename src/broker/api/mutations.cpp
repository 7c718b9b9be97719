#include "mutations.h"

#include <algorithm>

#include "../requests/quotas.h"
#include "esc/broker/broker.h"

namespace esc::broker {
namespace {

std::int64_t mutations_of(const CoreContext& context, const catalog::CatalogRequest& admin_request) {
  const catalog::Catalog& catalog = context.cluster().catalog();
  const auto existing = [](const catalog::Topic* topic) {
    return topic == nullptr ? std::int64_t{0} : static_cast<std::int64_t>(topic->partitions.size());
  };
  if (const auto* const creation = std::get_if<catalog::CreateTopic>(&admin_request.asked)) {
    if (catalog.find(std::string_view(creation->topic)) != nullptr) return 0;
    return creation->partitions == -1 ? context.options().default_partitions : creation->partitions;
  }
  if (const auto* const deletion = std::get_if<catalog::DeleteTopic>(&admin_request.asked)) {
    return existing(deletion->topic.empty() ? catalog.find(deletion->id)
                                            : catalog.find(std::string_view(deletion->topic)));
  }
  const auto* const growth = std::get_if<catalog::AddPartitions>(&admin_request.asked);
  return growth == nullptr ? 0 : growth->total - existing(catalog.find(std::string_view(growth->topic)));
}

}  // namespace

void count_mutations(Broker& broker, AdminCall& call, bool strict) {
  Quotas& quotas = broker.quotas();
  if (!quotas.any() || call.validate_only) return;
  const Connection* const client = call.request->connection;
  // An older client is only throttled, which it could escape by reconnecting.
  strict = strict || quotas.debt(client, catalog::QuotaKind::mutations) > Quotas::kBacklogMax;
  for (catalog::CatalogRequest& admin_request : call.admin_requests) {
    if (admin_request.outcome.code != wire::ErrorCode::none) continue;
    if (strict && quotas.debt(client, catalog::QuotaKind::mutations) > 0) {
      admin_request.reject(wire::ErrorCode::throttling_quota_exceeded,
                           "the client has exceeded its controller_mutation_rate quota; try again later");
      continue;
    }
    const std::int64_t count = std::max<std::int64_t>(mutations_of(broker.context(), admin_request), 0);
    quotas.use(client, catalog::QuotaKind::mutations, static_cast<double>(count));
  }
}

}  // namespace esc::broker
