#include "forwarded_batches.h"

#include "esc/controller/admin_codec.h"

namespace esc::controller {
namespace {

constexpr std::uint32_t kRequestedTopicsMax = 256;

}  // namespace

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

AdminBatch* ForwardedBatches::accept_topics(ByteView payload, const catalog::Catalog& master) {
  if (creations_.size() == kBatchesMax) return nullptr;
  ByteReader reader(payload);
  const std::uint32_t count = reader.count(sizeof(std::uint32_t));
  std::vector<catalog::CatalogRequest> admin_requests;
  for (std::uint32_t i = 0; i < count && i < kRequestedTopicsMax; ++i) {
    std::string name = reader.text();
    if (master.find(std::string_view(name)) == nullptr)
      admin_requests.emplace_back(catalog::CreateTopic{.topic = std::move(name)});
  }
  if (!reader.at_end() || admin_requests.empty()) return nullptr;
  const auto batch = creations_.emplace(creations_.end());
  batch->admin_requests = std::move(admin_requests);
  batch->on_complete = [this, batch] { creations_.erase(batch); };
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
