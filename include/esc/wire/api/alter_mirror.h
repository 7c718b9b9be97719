// AlterMirror (key 20012), version 0, is a private API with which `esctl mirror` changes a mirror
// (docs/decisions/0071-mirrors.md). Only administrators may use it. Any node accepts it, and a retry is
// harmless.
#pragma once

#include "esc/wire/api/shared.h"

namespace esc::wire {

// In a pattern, '*' matches any text, and every other character matches itself.
struct MirrorDefinition {
  // Lets a partition that is stopped at a bad batch continue at the offset `to`.
  struct Skip {
    Uuid topic_id{};  // of the copy
    std::int32_t partition = 0;
    std::int64_t to = 0;

    static void describe(auto& field, auto& self) {
      field("topic_id", self.topic_id);
      field("partition", self.partition);
      field("to", self.to);
    }
  };

  String name{};
  std::int64_t id = 0;   // the catalog index of the creation; ignored in requests
  String source{};       // HOST:PORT[,HOST:PORT...]
  String credentials{};  // names the file NAME.properties in mirror.credentials_dir; empty for plaintext
  String cluster_id{};   // the id of the source; empty until the mirror is started
  Array<String> topics{};
  Array<String> excluded_topics{};  // a promotion adds its patterns here
  Array<String> groups{};
  Array<String> excluded_groups{};
  std::int64_t bytes_per_second = 0;  // the limit for each node; 0 if there is none
  std::int64_t delete_delay_ms = 0;   // the time after which log start offsets follow the source
  bool paused = false;
  bool copies_acls = false;  // and quotas
  bool copies_users = false;
  bool reverse = false;  // topics that the source has copied from this cluster continue in place
  Array<Skip> skips{};

  static void describe(auto& field, auto& self) {
    field("name", self.name);
    field("id", self.id);
    field("source", self.source);
    field("credentials", self.credentials);
    field("cluster_id", self.cluster_id);
    field("topics", self.topics);
    field("excluded_topics", self.excluded_topics);
    field("groups", self.groups);
    field("excluded_groups", self.excluded_groups);
    field("bytes_per_second", self.bytes_per_second);
    field("delete_delay_ms", self.delete_delay_ms);
    field("paused", self.paused);
    field("copies_acls", self.copies_acls);
    field("copies_users", self.copies_users);
    field("reverse", self.reverse);
    field("skips", self.skips);
  }
};

enum class MirrorAction : std::int8_t {
  // Stores the definition, so that the nodes check the source. Replaces a mirror that is not started.
  create = 1,
  start = 2,  // uses cluster_id
  pause = 3,
  resume = 4,
  promote = 5,  // uses topics, groups, gap and keep
  resync = 6,   // deletes the copy `topic_id`, so that the mirror copies the topic again
  remove = 7,   // requires that no topic follows
  // Adds topics, groups and skips, and turns on copies_acls and copies_users. Replaces the source, the
  // credentials, the rate and the delay unless they are empty or negative.
  alter = 8,
  record_round = 9,  // only for CopyTopics
};

struct AlterMirrorRequest {
  static constexpr ApiKey kApi = ApiKey::alter_mirror;
  static constexpr bool kIsRequest = true;

  std::int8_t action = 0;     // a MirrorAction
  MirrorDefinition mirror{};  // every action uses the name
  bool open = false;          // allows the creation although this cluster does not enforce ACLs
  std::int64_t gap = 0;       // the number of offsets that each promoted partition skips
  bool keep = false;          // turns off retention in the promoted topics
  Uuid topic_id{};

  static void describe(auto& field, auto& self) {
    field("action", self.action);
    field("mirror", self.mirror);
    field("open", self.open);
    field("gap", self.gap);
    field("keep", self.keep);
    field("topic_id", self.topic_id);
  }
};

using AlterMirrorResponse = ChangeResponse<ApiKey::alter_mirror>;

}  // namespace esc::wire
