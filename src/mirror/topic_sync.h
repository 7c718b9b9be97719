// Creates and updates the copies of the source's topics. It runs on the controller's node.
#pragma once

#include <map>

#include "access_sync.h"
#include "round_report.h"

namespace esc::mirror {

struct SyncedTopics {
  Metadata metadata;                // of the source, with all topics
  std::vector<CopiedTopic> copies;  // the copies whose topic the source still has
  Items items;
  std::string held_by;  // set if the records of a selected topic are neither copied nor gone
};

class TopicSync {
 public:
  TopicSync(MirrorContext& context, Cluster& source, Cluster& local, AccessSync& access,
            std::set<std::string>& notes)
      : context_(context), source_(source), local_(local), access_(access), notes_(notes) {}

  // Unless `all_settings` is true, each call compares the settings of only some existing copies. If the
  // mirror is not started, the call only lists the topics.
  [[nodiscard]] Task<Result<SyncedTopics>> sync(bool all_settings);

 private:
  using SourceTopic = wire::MetadataResponse::Topic;
  using Copies = std::map<std::string, CopiedTopic, std::less<>>;

  [[nodiscard]] Task<Result<Copies>> read_copies();
  // Returns the topics whose copies must be created or compared.
  [[nodiscard]] std::vector<const SourceTopic*> select(const Copies& copies, bool all_settings,
                                                       SyncedTopics& synced);
  [[nodiscard]] Task<Status> drop_taken_names(const Copies& copies, std::vector<const SourceTopic*>& topics,
                                              SyncedTopics& synced);
  // Fills in `reclaimed_`.
  [[nodiscard]] Task<Status> find_reclaimed(const wire::MetadataResponse& local, const Leaders& source);
  // Returns true if it has changed a copy.
  [[nodiscard]] Task<Result<bool>> update(const Copies& copies, std::span<const SourceTopic* const> topics,
                                          Items& items);
  [[nodiscard]] Task<Status> explain_missing(const Copies& copies, SyncedTopics& synced);
  void collect(const Copies& copies, SyncedTopics& synced) const;

  MirrorContext& context_;
  Cluster& source_;
  Cluster& local_;
  AccessSync& access_;
  std::set<std::string>& notes_;
  std::map<wire::Uuid, std::size_t> accepted_;  // the hash of the last accepted settings, by local topic id
  std::map<std::string, wire::Uuid, std::less<>>
      reclaimed_;  // the local topics that the source has copied and promoted
  std::size_t syncs_ = 0;
};

}  // namespace esc::mirror
