// CopyTopics (key 20015), version 0, is a private API with which a node's mirror thread creates and updates
// the copies of topics. A copy that lacks partitions gets them, and gets its settings from the next request.
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

struct CopyTopicsRequest {
  static constexpr ApiKey kApi = ApiKey::copy_topics;
  static constexpr bool kIsRequest = true;

  struct Setting {
    String key{};
    String value{};
    bool is_own = false;  // the source's topic does not inherit the value

    static void describe(auto& field, auto& self) {
      field("key", self.key);
      field("value", self.value);
      field("is_own", self.is_own);
    }
  };
  struct Topic {
    String name{};
    Uuid source_id{};
    std::int32_t partitions = 0;
    Array<Setting> settings{};
    Uuid reclaimed{};  // the id of the topic here that the source has copied, for a reverse mirror

    static void describe(auto& field, auto& self) {
      field("name", self.name);
      field("source_id", self.source_id);
      field("partitions", self.partitions);
      field("settings", self.settings);
      field("reclaimed", self.reclaimed);
    }
  };

  String mirror{};
  Array<Topic> topics{};
  std::int64_t complete_at_ms = -1;  // stores when a finished round began, and adds a result for that

  static void describe(auto& field, auto& self) {
    field("mirror", self.mirror);
    field("topics", self.topics);
    field("complete_at_ms", self.complete_at_ms);
  }
};

struct CopyTopicsResponse {
  static constexpr ApiKey kApi = ApiKey::copy_topics;
  static constexpr bool kIsRequest = false;

  struct Result {
    ErrorCode error_code = ErrorCode::none;  // TOPIC_ALREADY_EXISTS (36) if another topic has the name
    String error_message{};

    static void describe(auto& field, auto& self) {
      field("error_code", self.error_code);
      field("error_message", self.error_message);
    }
  };

  ErrorCode error_code = ErrorCode::none;
  Array<Result> results{};  // in request order

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("results", self.results);
  }
};

}  // namespace esc::wire
