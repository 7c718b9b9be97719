// WriteTxnMarkers (key 27), versions 1-2.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

struct WriteTxnMarkersRequest {
  static constexpr ApiKey kApi = ApiKey::write_txn_markers;
  static constexpr bool kIsRequest = true;

  using Topic = TopicIndexes;
  struct Marker {
    std::int64_t producer_id = 0;
    std::int16_t producer_epoch = 0;
    bool transaction_result = false;  // true to commit, false to abort
    Array<Topic> topics{};
    std::int32_t coordinator_epoch = 0;
    std::int8_t transaction_version = 0;

    static void describe(auto& field, auto& self) {
      field("producer_id", self.producer_id);
      field("producer_epoch", self.producer_epoch);
      field("transaction_result", self.transaction_result);
      field("topics", self.topics);
      field("coordinator_epoch", self.coordinator_epoch);
      field("transaction_version", self.transaction_version, {.since = 2});
    }
  };

  Array<Marker> markers{};

  static void describe(auto& field, auto& self) { field("markers", self.markers); }
};

struct WriteTxnMarkersResponse {
  static constexpr ApiKey kApi = ApiKey::write_txn_markers;
  static constexpr bool kIsRequest = false;

  using Partition = PartitionError;
  using Topic = TopicOf<Partition>;
  struct Marker {
    std::int64_t producer_id = 0;
    Array<Topic> topics{};

    static void describe(auto& field, auto& self) {
      field("producer_id", self.producer_id);
      field("topics", self.topics);
    }
  };

  Array<Marker> markers{};

  static void describe(auto& field, auto& self) { field("markers", self.markers); }
};

}  // namespace esc::wire
