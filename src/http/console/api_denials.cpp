// Serves the recent authorization denials of all nodes as one list.
#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "../acl_names.h"
#include "../handlers.h"
#include "../services.h"
#include "esc/base/sorting.h"
#include "esc/wire/api/describe_refusals.h"

namespace esc::http {

namespace {

using wire::ErrorCode;
using NodeDenials = wire::DescribeRefusalsResponse;

constexpr Nanos kDenialsTimeout = 2 * kSecond;
constexpr std::size_t kDenialsShown = 2000;

// Merges identical denials that several cores and nodes report.
class DenialList {
 public:
  void add(const NodeDenials::Denial& told) {
    Sum& sum = seen_[{std::string(told.principal), std::string(told.host), told.operation, told.resource_type,
                      std::string(told.resource_name), told.rejected}];
    sum.times += told.times;
    sum.last_ms = std::max(sum.last_ms, told.last_ms);
    sum.list_only = sum.list_only && told.list_only;
  }

  // The number of entries that json() omits.
  [[nodiscard]] std::int64_t excess() const {
    return static_cast<std::int64_t>(seen_.size() - std::min(seen_.size(), kDenialsShown));
  }

  // Denials come before omissions from lists, and the newest of each come first.
  [[nodiscard]] Json json() const {
    std::vector<const Seen::value_type*> order;
    for (const auto& each : seen_) order.push_back(&each);
    sort_by(order, std::greater(),
            [](const auto* each) { return std::pair(!each->second.list_only, each->second.last_ms); });
    order.resize(std::min(order.size(), kDenialsShown));
    Json list = Json::array();
    for (const auto* each : order) {
      const auto& [principal, host, operation, type, name, rejected] = each->first;
      list.push_back({{"principal", principal},
                      {"host", host},
                      {"operation", word_for(kOperationWords, operation)},
                      {"resource_type", word_for(kTypeWords, type)},
                      {"resource_name", name},
                      {"refused", rejected},
                      {"list_only", each->second.list_only},
                      {"times", each->second.times},
                      {"last_ms", each->second.last_ms}});
    }
    return list;
  }

 private:
  struct Sum {
    std::int64_t times = 0;
    std::int64_t last_ms = 0;
    bool list_only = true;
  };
  using Key = std::tuple<std::string, std::string, std::int8_t, std::int8_t, std::string, bool>;
  using Seen = std::map<Key, Sum>;
  Seen seen_;
};

// Sends one request to each node. The response lists the nodes that did not respond.
Task<HandlerResult> denials_page(Call& call) {
  const std::vector<std::string> none;
  const auto metadata = co_await call.kafka.metadata(&none);
  if (!metadata) co_return std::unexpected(metadata.error());
  const wire::DescribeRefusalsRequest request;
  DenialList denials;
  std::int64_t dropped = 0;
  Json silent = Json::array();
  for (const auto& node : metadata->message.brokers) {
    auto lease = co_await call.kafka.connect(client::address_text(node.host, node.port));
    bool answers = false;
    if (lease) {
      const auto reply = co_await (*lease)->call<NodeDenials>(request, kDenialsTimeout);
      answers = reply.has_value();
      if (answers && reply->message.error_code != ErrorCode::none)
        co_return std::unexpected(async_client::error_of(reply->message.error_code, "refusals"));
      if (answers) dropped += reply->message.dropped;
      if (answers)
        std::ranges::for_each(reply->message.denials, [&](const auto& each) { denials.add(each); });
    }
    if (!answers) silent.push_back(node.node_id);
  }
  Json json = {{"refusals", denials.json()}};
  json["dropped"] = dropped + denials.excess();
  json["silent_nodes"] = std::move(silent);
  co_return json_response(json);
}

}  // namespace

Task<HandlerResult> api_denials(Call& call) {
  return call.services.shared.respond(call, denials_page);
}

}  // namespace esc::http
