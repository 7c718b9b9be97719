// Builds the parts that all REST v3 responses share: the kind, the resource name and links.
#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>

#include "../call.h"
#include "../names.h"

namespace esc::http::v3 {

// Identifies a resource by its URL and its Confluent Resource Name (CRN).
struct Resource {
  std::string url;
  std::string name;

  [[nodiscard]] static Resource cluster(const Call& call, std::string_view id) {
    return {call.base + "/v3/clusters/" + percent_encoded(id), "crn:///kafka=" + std::string(id)};
  }
  // Returns the cluster in the request's path. The following functions return resources of that cluster.
  [[nodiscard]] static Resource here(const Call& call) { return cluster(call, call.parts[0]); }
  [[nodiscard]] static Resource topic(const Call& call, std::string_view name) {
    return here(call).child("topics", "topic", name);
  }
  [[nodiscard]] static Resource partition(const Call& call, std::string_view topic_name,
                                          std::int32_t number) {
    return topic(call, topic_name).child("partitions", "partition", std::to_string(number));
  }
  [[nodiscard]] static Resource broker(const Call& call, std::int32_t id) {
    return here(call).child("brokers", "broker", std::to_string(id));
  }
  // Returns a nested resource. For example, child("topics", "topic", "orders") has the URL .../topics/orders
  // and the name .../topic=orders.
  [[nodiscard]] Resource child(std::string_view list, std::string_view kind, std::string_view id) const {
    return {url + "/" + std::string(list) + "/" + percent_encoded(id),
            name + "/" + std::string(kind) + "=" + std::string(id)};
  }
  // Returns a nested resource for one partition, for example with the URL .../lags/orders/partitions/3 and
  // the name .../lag=orders/partition=3.
  [[nodiscard]] Resource child(std::string_view list, std::string_view kind, std::string_view topic_name,
                               std::int32_t number) const {
    return child(list, kind, topic_name).child("partitions", "partition", std::to_string(number));
  }
  [[nodiscard]] Json related(std::string_view list = {}) const {
    return {{"related", list.empty() ? url : url + "/" + std::string(list)}};
  }
  [[nodiscard]] Json begin(std::string_view kind) const {
    return {{"kind", kind}, {"metadata", {{"self", url}, {"resource_name", name}}}};
  }
};

[[nodiscard]] inline Json list_metadata(const Call& call, const std::string& next = {}) {
  return {{"self", call.base + call.request.target}, {"next", next.empty() ? Json(nullptr) : Json(next)}};
}

[[nodiscard]] inline ops::HttpResponse list(const Call& call, std::string_view kind, Json data) {
  Json json = {{"kind", kind}, {"metadata", list_metadata(call)}};
  json["data"] = std::move(data);
  return json_response(json);
}

// Builds one page of a long list. `data` is the serialized array without its brackets. `next` is the URL of
// the next page, or empty on the last page.
[[nodiscard]] inline ops::HttpResponse page(const Call& call, std::string_view kind, std::string_view data,
                                            const std::string& next = {}) {
  return {.content_type = "application/json",
          .body = fmt::format(R"({{"kind":"{}","metadata":{},"data":[{}]}})", kind,
                              json::text_of(list_metadata(call, next)), data)};
}

}  // namespace esc::http::v3
