#include "lag_service.h"

#include <algorithm>
#include <memory>

#include "esc/base/fields.h"
#include "lag_survey.h"

namespace esc::broker {

struct LagService::Survey final : LagSurvey, RouterOwned {
  Survey(LagService& owner, const peer::RpcCaller& from) : service(owner), caller(from) {}

  void done() override {
    const auto self = Router::reclaim(*this);
    --service.in_progress_;
    LagResults results;
    for (const LagItem& item : items) results.emplace_back(item.code, item);
    service.rpc_.respond(caller, encode_fields(results));
  }

  LagService& service;
  peer::RpcCaller caller;
};

// The caller resends a request that gets no response.
void LagService::on_request(const replica::RaftGroup& group, const peer::RpcCaller& caller,
                            ByteView payload) {
  constexpr std::uint32_t kSurveysMax = 512;
  constexpr std::uint32_t kLargeBuffersMax = 4;  // further surveys read only small batches
  constexpr std::size_t kSmallBufferBytes = 64 * kKiB;
  ByteReader reader(payload);
  const auto request = read_fields<LagRequest>(reader);
  if (reader.failed() || request.positions.size() > kLagPositionsMax || !group.leading() ||
      in_progress_ >= kSurveysMax)
    return;
  Survey& survey = context_.router().keep(std::make_unique<Survey>(*this, caller));
  for (const LagRequest::Position& position : request.positions) {
    LagItem& item = survey.items.emplace_back();
    item.partition = position.partition;
    item.group = group.id();
    item.committed.offset = position.committed;
  }
  const std::size_t bytes_max = in_progress_++ < kLargeBuffersMax ? kLagReadBytesMax : kSmallBufferBytes;
  survey.measure_locally(context_, room_, std::clamp<std::size_t>(request.batch_bytes_max, 1, bytes_max));
}

}  // namespace esc::broker
