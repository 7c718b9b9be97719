// The client's side of an incremental fetch session (KIP-227) with one node. It shortens full requests and
// completes incremental responses, so that a consumer checks omitted partitions like all others.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <vector>

#include "esc/base/result.h"
#include "esc/wire/api/fetch.h"

namespace esc::escsim {

class ConsumerSession {
 public:
  // Reduces a full request to its differences from the previous one. Topic names must be static strings. The
  // request then points into this object until the next call.
  void shorten(wire::FetchRequest& request);
  // Returns all partitions of the full request in its order. An omitted partition has its previous offsets
  // and no records. Fails if the response violates the protocol.
  [[nodiscard]] Result<std::vector<wire::FetchResponse::Topic>> complete(const wire::FetchResponse& response);

 private:
  struct Partition {
    wire::FetchRequest::Partition requested;
    std::optional<wire::FetchResponse::Partition> previous;  // empty if the response must list the partition
  };
  struct Topic {
    std::vector<Partition> partitions;
    // The following vectors hold the arrays of the messages.
    std::vector<wire::FetchRequest::Partition> changed;
    std::vector<std::int32_t> forgotten;
    std::vector<wire::FetchResponse::Partition> results;

    void update(wire::Array<wire::FetchRequest::Partition> wanted);
  };

  std::int32_t id_ = 0;
  std::int32_t epoch_ = 0;
  std::map<std::string_view, Topic> topics_;
  std::vector<std::string_view> order_;  // the topics of the full request
  std::vector<wire::FetchRequest::Topic> changed_;
  std::vector<wire::FetchRequest::ForgottenTopic> forgotten_;
};

}  // namespace esc::escsim
