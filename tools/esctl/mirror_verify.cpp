// `esctl mirror verify` reads a mirror's topics from both clusters and compares them, one partition at a
// time.
#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "esc/wire/api/list_offsets.h"
#include "json.h"
#include "mirror_admin.h"
#include "mirror_client.h"
#include "record_fetcher.h"
#include "table.h"

namespace esc::esctl {

namespace {

using VerifiedTopic = wire::DescribeMirrorsResponse::Topic;

// Reads one of the two clusters, and passes its records to a comparison.
class VerifiedCluster final : private RecordSink {
 public:
  VerifiedCluster(MirrorSide side, Session session)
      : side_(side), session_(std::move(session)), fetcher_(session_, Isolation::read_committed, *this) {}

  // Reads the metadata of the topics, and returns the cluster id.
  [[nodiscard]] Result<std::string> load_topics(const std::vector<std::string>& names) {
    session_.renew();
    const auto reply = session_.metadata(names);
    if (!reply) return located(reply.error());
    for (const auto& topic : reply->message.topics) {
      const wire::ErrorCode code = topic.error_code;
      if (code != wire::ErrorCode::none && code != wire::ErrorCode::unknown_topic_or_partition)
        return located(
            server_error(fmt::format("cannot describe topic {}", topic.name.value_or("")), code, ""));
    }
    topics_ = leaders_in(reply->message);
    return std::string(reply->message.cluster_id.value_or(""));
  }
  // Returns null if the cluster does not have the topic.
  [[nodiscard]] const TopicMap* find_topic(const std::string& name) const {
    const auto found = topics_.find(name);
    return found == topics_.end() ? nullptr : &found->second;
  }
  [[nodiscard]] Result<PartitionOffsets> offsets(const PartitionSet& partitions, std::int64_t timestamp) {
    session_.renew();
    auto listed = list_offsets(session_, partitions, timestamp, Isolation::read_committed);
    if (!listed) return located(listed.error());
    return listed;
  }

  void start(const TopicPartition& partition, std::int64_t first, std::int64_t end,
             PartitionComparison& comparison) {
    comparison_ = &comparison;
    partition_ = partition;
    fetcher_.switch_to(partition, first, end, topics_.at(partition.topic));
  }
  // Fetches until the position in the partition advances.
  [[nodiscard]] Status read_more() {
    const std::int64_t before = comparison_->position(side_);
    session_.renew();
    const Deadline deadline = session_.deadline();
    do {
      if (const Status status = fetcher_.poll(); !status) return located(status.error());
      if (comparison_->position(side_) > before) return {};
    } while (Deadline::clock::now() < deadline);
    return located({Errc::timeout, fmt::format("partition {} returns no records at offset {}",
                                               shown(partition_.text()), before)});
  }
  // Reads from `first` to the current end of the partition, while a record could still explain a difference.
  [[nodiscard]] Status read_later_records(std::int64_t first) {
    if (!comparison_->needs_later_records()) return {};
    const auto ends = offsets({partition_}, wire::kLatestTimestamp);
    if (!ends) return std::unexpected(ends.error());
    fetcher_.switch_to(partition_, first, ends->at(partition_), topics_.at(partition_.topic));
    Status status;
    while (status && !fetcher_.at_end() && comparison_->needs_later_records()) status = read_more();
    return status;
  }

 private:
  bool take(const FetchedRecord& record) override {
    comparison_->add(side_, digest_record(record.offset, record.timestamp, record.content));
    return true;
  }
  void advance(const TopicPartition&, std::int64_t offset) override { comparison_->advance(side_, offset); }

  // Names the cluster in the error.
  [[nodiscard]] std::unexpected<Error> located(const Error& error) const {
    return fail(error.code, fmt::format("cannot read the {}: {}",
                                        side_ == MirrorSide::copy ? "copy" : "source", error.message));
  }

  MirrorSide side_;
  Session session_;
  RecordFetcher fetcher_;
  TopicMaps topics_;
  TopicPartition partition_;
  PartitionComparison* comparison_ = nullptr;
};

struct MirrorDifference {
  std::string topic;
  std::int32_t partition = -1;  // -1 if the difference concerns the whole topic
  std::int64_t offset = -1;
  std::string reason;
};

class MirrorVerifier {
 public:
  MirrorVerifier(Session source, Session copy)
      : source_(MirrorSide::source, std::move(source)), copy_(MirrorSide::copy, std::move(copy)) {}

  [[nodiscard]] Status run(const wire::MirrorDefinition& mirror, const std::vector<VerifiedTopic>& topics);
  [[nodiscard]] Status report(const Options& options, const std::string& name);
  void add_uncopied(const MirrorObstacle& topic) {
    differences_.push_back({topic.name, -1, -1, topic.reason});
  }

 private:
  // Compares the metadata of a topic, and adds the partitions that both clusters have.
  void add_topic_partitions(const VerifiedTopic& topic);
  // Returns the larger log start offset of each partition.
  [[nodiscard]] Result<PartitionOffsets> common_starts(const PartitionSet& partitions);
  [[nodiscard]] Status compare(const TopicPartition& partition, std::int64_t first, std::int64_t end);

  VerifiedCluster source_;
  VerifiedCluster copy_;
  PartitionSet partitions_;
  std::set<std::string> compacted_;
  std::vector<MirrorDifference> differences_;
  std::int64_t records_ = 0;
  std::int64_t later_offsets_ = 0;  // the offsets of the source beyond the ends of the copies
  Progress progress_;
};

void MirrorVerifier::add_topic_partitions(const VerifiedTopic& topic) {
  const std::string name(topic.name);
  const auto differs = [&](std::string reason) { differences_.push_back({name, -1, -1, std::move(reason)}); };
  const TopicMap* const source = source_.find_topic(name);
  const TopicMap* const copy = copy_.find_topic(name);
  if (source == nullptr || copy == nullptr)
    return differs(source == nullptr ? "the source does not have the topic" : "the copy was deleted");
  if (source->topic_id != topic.source_id) differs("the source's topic was deleted and created again");
  if (source->leaders.size() != copy->leaders.size())
    differs(fmt::format("the source has {}, and the copy has {}",
                        counted(source->leaders.size(), "partition"), copy->leaders.size()));
  for (std::size_t i = 0; i < std::min(source->leaders.size(), copy->leaders.size()); ++i)
    partitions_.insert({name, static_cast<std::int32_t>(i)});
  if (topic.compacted) compacted_.insert(name);
}

Result<PartitionOffsets> MirrorVerifier::common_starts(const PartitionSet& partitions) {
  auto starts = source_.offsets(partitions, wire::kEarliestTimestamp);
  if (!starts) return starts;
  const auto copied = copy_.offsets(partitions, wire::kEarliestTimestamp);
  if (!copied) return std::unexpected(copied.error());
  for (auto& [partition, offset] : *starts) offset = std::max(offset, copied->at(partition));
  return starts;
}

Status MirrorVerifier::compare(const TopicPartition& partition, std::int64_t first, std::int64_t end) {
  while (first < end) {
    PartitionComparison comparison(end, compacted_.contains(partition.topic));
    source_.start(partition, first, end, comparison);
    copy_.start(partition, first, end, comparison);
    while (!comparison.finished()) {
      progress_.say(fmt::format("Compared {} records; reading {}", records_ + comparison.records(),
                                shown(partition.text())));
      VerifiedCluster& behind = comparison.behind() == MirrorSide::source ? source_ : copy_;
      if (Status status = behind.read_more(); !status) return status;
    }
    if (Status status = source_.read_later_records(end); !status) return status;
    if (Status status = copy_.read_later_records(end); !status) return status;
    if (const auto difference = comparison.difference()) {
      // Retention may have deleted the record on one side since the command started.
      const auto starts = common_starts({partition});
      if (!starts) return std::unexpected(starts.error());
      first = starts->at(partition);
      if (difference->offset < first) continue;
      differences_.push_back({partition.topic, partition.index, difference->offset, difference->reason});
    }
    records_ += comparison.records();
    break;
  }
  return {};
}

Status MirrorVerifier::run(const wire::MirrorDefinition& mirror, const std::vector<VerifiedTopic>& topics) {
  std::vector<std::string> names;
  for (const VerifiedTopic& topic : topics) names.emplace_back(topic.name);
  const auto source_id = source_.load_topics(names);
  if (!source_id) return std::unexpected(source_id.error());
  if (*source_id != mirror.cluster_id)
    return fail(Errc::invalid_argument,
                fmt::format("{} belongs to cluster {}, but the source of the mirror is cluster {}",
                            shown(mirror.source), shown(*source_id), shown(mirror.cluster_id)));
  if (const auto loaded = copy_.load_topics(names); !loaded) return std::unexpected(loaded.error());
  for (const VerifiedTopic& topic : topics) add_topic_partitions(topic);
  const auto starts = common_starts(partitions_);
  if (!starts) return std::unexpected(starts.error());
  const auto source_ends = source_.offsets(partitions_, wire::kLatestTimestamp);
  if (!source_ends) return std::unexpected(source_ends.error());
  const auto copy_ends = copy_.offsets(partitions_, wire::kLatestTimestamp);
  if (!copy_ends) return std::unexpected(copy_ends.error());
  for (const auto& [partition, first] : *starts) {
    const std::int64_t end = std::min(source_ends->at(partition), copy_ends->at(partition));
    later_offsets_ += source_ends->at(partition) - end;
    if (Status status = compare(partition, first, end); !status) return status;
  }
  return {};
}

Status MirrorVerifier::report(const Options& options, const std::string& name) {
  progress_.say("");
  Json list = Json::array();
  Table table(
      {{"TOPIC"}, {"PARTITION", Table::Align::right}, {"OFFSET", Table::Align::right}, {"DIFFERENCE"}});
  const auto cell = [](std::int64_t number) { return number < 0 ? "-" : std::to_string(number); };
  for (const MirrorDifference& each : differences_) {
    table.add({each.topic, cell(each.partition), cell(each.offset), each.reason});
    Json json = Json::object();
    json.set("topic", each.topic).set("partition", json_or_null(each.partition));
    list.push(json.set("offset", json_or_null(each.offset)).set("reason", each.reason));
  }
  if (options.output == Output::json) {
    Json json = Json::object();
    json.set("name", name).set("equal", differences_.empty()).set("records", records_);
    fmt::print("{}\n", json.set("partitions", partitions_.size()).set("differences", std::move(list)).text());
  } else {
    fmt::print("Compared {} in {}.\n", counted(static_cast<std::size_t>(records_), "record"),
               counted(partitions_.size(), "partition"));
    if (later_offsets_ > 0)
      fmt::print("The source has {} that the copies do not have yet.\n",
                 counted(static_cast<std::size_t>(later_offsets_), "later offset"));
    fmt::print("{}", table.empty() ? "No differences.\n" : table.text());
  }
  if (differences_.empty()) return {};
  return fail(Errc::corruption, fmt::format("the copies of mirror {} differ from the source", shown(name)));
}

Result<std::vector<VerifiedTopic>> topics_to_verify(const DescribedMirror& mirror,
                                                    const NamePatterns& patterns) {
  const std::string name = shown(mirror.definition.name);
  if (mirror_state(mirror.definition) == MirrorState::not_started)
    return fail(Errc::busy, fmt::format("mirror {} is not started; run esctl mirror create again", name));
  for (const std::string& pattern : patterns) {
    const auto matches = [&](const VerifiedTopic& topic) { return matches_any({pattern}, topic.name); };
    if (pattern != "*" && std::ranges::none_of(mirror.topics, matches))
      return fail(Errc::not_found, fmt::format("no topic of mirror {} matches {}", name, shown(pattern)));
  }
  std::vector<VerifiedTopic> topics;
  for (const VerifiedTopic& topic : mirror.topics) {
    if (matches_any(patterns, topic.name)) topics.push_back(topic);
  }
  return topics;
}

}  // namespace

Status mirror_verify(const Options& options, const MirrorVerifyOptions& wanted) {
  const auto source_access = read_source_access(wanted.source_config);
  if (!source_access) return std::unexpected(source_access.error());
  auto cluster = MirrorClient::open(options);
  if (!cluster) return std::unexpected(cluster.error());
  const auto mirror = cluster->find(wanted.name);
  if (!mirror) return std::unexpected(mirror.error());
  const auto topics = topics_to_verify(*mirror, wanted.topics);
  if (!topics) return std::unexpected(topics.error());
  Session source(client::addresses_in(std::string(mirror->definition.source)),
                 std::chrono::milliseconds(options.timeout_ms()),
                 {.settings = &*source_access, .option = ConfigOption::source_config});
  MirrorVerifier verifier(std::move(source), cluster->session());
  if (Status status = verifier.run(mirror->definition, *topics); !status) return status;
  const MirrorSummary summary = summarize_mirror(*mirror, cluster->reports(mirror->definition.id).nodes);
  for (const MirrorObstacle& each : summary.not_copied) {
    if (each.kind == "topic" && matches_any(wanted.topics, each.name) &&
        !std::ranges::binary_search(*topics, each.name, {}, &VerifiedTopic::name))
      verifier.add_uncopied(each);
  }
  return verifier.report(options, wanted.name);
}

}  // namespace esc::esctl
