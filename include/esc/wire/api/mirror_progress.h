// MirrorProgress (key 20014), version 0, is a private API that returns the latest report of the responding
// node's mirror thread, which is at most a second old. Each node reports on the partitions that it leads, and
// the controller also reports on rounds (docs/decisions/0071-mirrors.md).
#pragma once

#include "esc/wire/api.h"
#include "esc/wire/error_code.h"
#include "esc/wire/field.h"
#include "esc/wire/types.h"

namespace esc::wire {

enum class MirrorState : std::int8_t { not_started, following, paused, promoted };

struct MirrorProgressRequest {
  static constexpr ApiKey kApi = ApiKey::mirror_progress;
  static constexpr bool kIsRequest = true;

  // Makes the controller begin a new round for this mirror now. That round reads only stable offsets, copies
  // all settings and consumer groups, and reports every item.
  String request_round{};

  static void describe(auto& field, auto& self) { field("request_round", self.request_round); }
};

struct MirrorProgressResponse {
  static constexpr ApiKey kApi = ApiKey::mirror_progress;
  static constexpr bool kIsRequest = false;

  struct Topic {
    String name{};
    std::int32_t partitions = 0;  // the number of partitions that this node copies
    std::int64_t lag_records = 0;
    std::int64_t lag_ms = 0;  // the time since which a partition may lack records of the source
    std::int64_t missed = 0;  // offsets that the source deleted before they were copied

    static void describe(auto& field, auto& self) {
      field("name", self.name);
      field("partitions", self.partitions);
      field("lag_records", self.lag_records);
      field("lag_ms", self.lag_ms);
      field("missed", self.missed);
    }
  };
  // Partitions of one topic that make no progress for the same reason.
  struct Problem {
    String topic{};
    Array<std::int32_t> partitions{};
    bool stopped = false;  // true if retries cannot help
    String message{};      // the cause and the remedy

    static void describe(auto& field, auto& self) {
      field("topic", self.topic);
      field("partitions", self.partitions);
      field("stopped", self.stopped);
      field("message", self.message);
    }
  };
  // A topic or a consumer group of the source.
  struct Item {
    bool is_group = false;
    String name{};
    std::int64_t fingerprint = 0;  // changes with the topic's end offsets or the group's committed offsets
    String obstacle{};             // the reason why a promotion would not be clean; empty if there is none
    bool needs_operator = false;   // false if the obstacle is normal while applications run

    static void describe(auto& field, auto& self) {
      field("is_group", self.is_group);
      field("name", self.name);
      field("fingerprint", self.fingerprint);
      field("obstacle", self.obstacle);
      field("needs_operator", self.needs_operator);
    }
  };
  struct Round {
    std::int64_t ticket = 0;  // the last request before the round began, or 0 for a routine round
    bool finished = false;
    String held_by{};  // the reason why the round has not finished
    // The items that need an operator. A requested round has all items, and so has the report of a mirror
    // that is not started, which lists only topics.
    Array<Item> items{};

    static void describe(auto& field, auto& self) {
      field("ticket", self.ticket);
      field("finished", self.finished);
      field("held_by", self.held_by);
      field("items", self.items);
    }
  };
  struct Mirror {
    String name{};
    std::int64_t id = 0;
    MirrorState state = MirrorState::not_started;
    // The result of this node's last attempt to reach the source. Both are empty before the first attempt.
    String source_cluster_id{};
    String source_error{};
    Array<Topic> topics{};
    Array<Problem> problems{};
    bool runs_rounds = false;  // true on the controller, which fills in the following fields
    // The time at which the last finished round began, or -1 if none is known.
    std::int64_t complete_at_ms = -1;
    Round round{};                  // the latest round
    Array<String> setting_notes{};  // describes the settings and entries that were changed or skipped
    // Describes the ACLs, quotas and users that the mirror should copy but cannot.
    Array<String> security_problems{};
    // The promoted topics for which the source has records that were not copied.
    Array<String> written_topics{};

    static void describe(auto& field, auto& self) {
      field("name", self.name);
      field("id", self.id);
      field("state", self.state);
      field("source_cluster_id", self.source_cluster_id);
      field("source_error", self.source_error);
      field("topics", self.topics);
      field("problems", self.problems);
      field("runs_rounds", self.runs_rounds);
      field("complete_at_ms", self.complete_at_ms);
      field("round", self.round);
      field("setting_notes", self.setting_notes);
      field("security_problems", self.security_problems);
      field("written_topics", self.written_topics);
    }
  };

  ErrorCode error_code = ErrorCode::none;
  std::int64_t ticket = 0;  // set if a round was requested; comparable only on the same node
  Array<Mirror> mirrors{};

  static void describe(auto& field, auto& self) {
    field("error_code", self.error_code);
    field("ticket", self.ticket);
    field("mirrors", self.mirrors);
  }
};

}  // namespace esc::wire
