#include "forwarded_batches.h"

#include "esc/controller/admin_codec.h"

namespace esc::controller {

AdminBatch* ForwardedBatches::accept(const peer::RpcCaller& caller, ByteView payload) {
  if (batches_.size() == kBatchesMax) return nullptr;
  ByteReader reader(payload);
  const bool validate_only = reader.number<std::uint8_t>() != 0;
  std::vector<catalog::CatalogRequest> admin_requests;
  while (!reader.at_end()) {
    std::optional<catalog::CatalogRequest> admin_request = decode_admin_request(reader);
    if (!admin_request || admin_requests.size() == kAdminRequestsMax) return nullptr;
    admin_requests.push_back(*std::move(admin_request));
  }
  if (admin_requests.empty()) return nullptr;
  const auto batch = batches_.emplace(batches_.end());
  batch->validate_only = validate_only;
  batch->admin_requests = std::move(admin_requests);
  batch->on_complete = [this, batch, caller] {
    respond(caller, *batch);
    batches_.erase(batch);
  };
  return &*batch;
}

// If the response is lost, the other node retries or reports an unknown outcome.
void ForwardedBatches::respond(const peer::RpcCaller& caller, const AdminBatch& batch) {
  std::vector<std::byte> response;
  ByteWriter writer(response);
  writer.number(batch.last_index.value());
  for (const catalog::CatalogRequest& admin_request : batch.admin_requests)
    encode(admin_request.outcome, writer);
  rpc_.respond(caller, response);
}

}  // namespace esc::controller
