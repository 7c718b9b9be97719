#include "esc/monitor/mirror_metrics.h"

#include <algorithm>

#include "esc/client/mirror_summary.h"
#include "esc/client/reply.h"

namespace esc::monitor {

namespace {

class MirrorGauges {
 public:
  explicit MirrorGauges(obs::Scope& scope) : scope_(scope) {}

  // Only a mirror that follows its source has series on its progress, so that no other state causes an alert.
  void add(const client::MirrorReport& mirror) {
    using enum client::MirrorState;
    mirror_ = mirror.name;
    set("esc_mirror_state", "The state of a mirror, as a label. The value is always 1.", 1,
        {{"state", std::string(client::mirror_state_name(mirror.state))}});
    if (mirror.state == following) {
      add_topics(mirror);
      add_problems(mirror);
      if (mirror.runs_rounds) add_rounds(mirror);
    }
    if (mirror.runs_rounds && (mirror.state == following || mirror.state == promoted)) {
      set("esc_mirror_written_topics",
          "Promoted topics for which the source has records that this cluster lacks.",
          std::ssize(mirror.written_topics));
    }
  }

 private:
  void set(std::string_view name, std::string_view help, std::int64_t value, obs::Labels labels = {}) {
    labels.emplace(labels.begin(), "mirror", mirror_);
    scope_.gauge(name, help, labels).set(value);
  }

  void add_topics(const client::MirrorReport& mirror) {
    wire::MirrorProgressResponse::Topic total;
    std::int64_t left_out = 0;
    for (const auto& topic : mirror.topics) {
      total.partitions += topic.partitions;
      total.lag_records += topic.lag_records;
      total.lag_ms = std::max(total.lag_ms, topic.lag_ms);
      total.missed += topic.missed;
      if (++topics_ > kMirrorTopicSeriesMax) {
        ++left_out;
        continue;
      }
      const obs::Labels labels{{"topic", std::string(topic.name)}};
      set("esc_mirror_topic_lag_records", "The part of esc_mirror_lag_records that belongs to one topic.",
          topic.lag_records, labels);
      set("esc_mirror_topic_lag_seconds", "The value of esc_mirror_lag_seconds for one topic.",
          topic.lag_ms / 1000, labels);
    }
    set("esc_mirror_topics_left_out", "Copied topics that have no series of their own.", left_out);
    set("esc_mirror_partitions", "Partitions that this node copies.", total.partitions);
    set("esc_mirror_lag_records", "Records of the source that this node has yet to copy.", total.lag_records);
    set("esc_mirror_lag_seconds",
        "The longest time for which a partition may have lacked records of the source.", total.lag_ms / 1000);
    set("esc_mirror_missed_offsets", "Offsets that the source deleted before the mirror copied them.",
        total.missed);
  }

  void add_problems(const client::MirrorReport& mirror) {
    std::int64_t stopped = 0;
    std::int64_t retrying = 0;
    for (const auto& problem : mirror.problems)
      (problem.stopped ? stopped : retrying) += std::ssize(problem.partitions);
    set("esc_mirror_stopped_partitions", "Partitions that are not copied until an operator acts.", stopped);
    set("esc_mirror_retrying_partitions", "Partitions that the mirror retries after an error.", retrying);
    if (mirror.source_cluster_id.empty() && mirror.source_error.empty()) return;  // before the first attempt
    set("esc_mirror_source_reachable", "1 if this node's last attempt to reach the source succeeded, else 0.",
        mirror.source_error.empty() ? 1 : 0);
  }

  void add_rounds(const client::MirrorReport& mirror) {
    set("esc_mirror_last_round_seconds",
        "Unix time at which the last finished round began, or 0 if none has finished.",
        std::max<std::int64_t>(mirror.complete_at_ms, 0) / 1000);
    set("esc_mirror_not_copied", "Topics and consumer groups that are not copied until an operator acts.",
        std::ranges::count(mirror.round.items, true, &wire::MirrorProgressResponse::Item::needs_operator));
    set("esc_mirror_security_problems", "ACLs, quotas and users that the mirror cannot copy.",
        std::ssize(mirror.security_problems));
  }

  obs::Scope& scope_;
  std::string mirror_;
  std::int64_t topics_ = 0;  // counts the topics of all mirrors
};

}  // namespace

void write_mirror_metrics(ByteView report, const obs::Labels& common, std::string& out) {
  const client::Reply<wire::MirrorProgressResponse> progress(report, 0);
  obs::Registry registry;
  MirrorGauges gauges(registry.scope(common));
  for (const client::MirrorReport& mirror : progress->mirrors) gauges.add(mirror);
  registry.write_prometheus(out);
}

}  // namespace esc::monitor
