// What all resources of REST v3 have in common: kinds, names, links to each other.
#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>

#include "../call.h"
#include "../names.h"

namespace esc::http::v3 {

// A place in the tree of resources: its address, and its name in Confluent's form.
struct Resource {
  std::string url;
  std::string name;

  [[nodiscard]] static Resource cluster(const Call& call, std::string_view id) {
    return {call.base + "/v3/clusters/" + percent_encoded(id), "crn:///kafka=" + std::string(id)};
  }
  // The cluster that the path names, and things in it.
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
  // "topics" and "topic" with "orders" is .../topics/orders and .../topic=orders.
  [[nodiscard]] Resource child(std::string_view list, std::string_view kind, std::string_view id) const {
    return {url + "/" + std::string(list) + "/" + percent_encoded(id),
            name + "/" + std::string(kind) + "=" + std::string(id)};
  }
  // Of a partition of a topic, in a list about it: .../lags/orders/partitions/3 and
  // .../lag=orders/partition=3.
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

// Of a list that may be long: `data` is the inside of its array as text, `next` the address of the next page,
// or empty.
[[nodiscard]] inline ops::HttpResponse page(const Call& call, std::string_view kind, std::string_view data,
                                            const std::string& next = {}) {
  return {.content_type = "application/json",
          .body = fmt::format(R"({{"kind":"{}","metadata":{},"data":[{}]}})", kind,
                              json::text_of(list_metadata(call, next)), data)};
}

}  // namespace esc::http::v3
