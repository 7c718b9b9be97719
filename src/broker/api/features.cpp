// Handles UpdateFeatures by rejecting every update. `esctl cluster upgrade` raises the feature level instead.
#include "../requests/respond.h"
#include "esc/wire/api/update_features.h"
#include "handlers.h"

namespace esc::broker {
namespace {

constexpr std::string_view kNoFeatures =
    "Kafka features cannot be updated; use esctl cluster upgrade to show or raise the feature level";

}  // namespace

void handle_update_features(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::UpdateFeaturesRequest>(request);
  if (asked == nullptr) return;
  const auto results =
      request.memory.allocate<wire::UpdateFeaturesResponse::Result>(asked->feature_updates.size());
  if (results.data() == nullptr)
    return broker.request_manager().protocol_error(request, "no memory for the response");
  for (std::size_t i = 0; i < results.size(); ++i)
    results[i] = {asked->feature_updates[i].feature, wire::ErrorCode::invalid_update_version, kNoFeatures};
  wire::UpdateFeaturesResponse response;
  response.results = results;
  if (request.header.version >= 2 && !results.empty()) {  // version 2 has only a top-level result
    response.error_code = wire::ErrorCode::invalid_update_version;
    response.error_message = kNoFeatures;
  }
  broker.request_manager().respond(request, response);
}

}  // namespace esc::broker
