#include "esc/catalog/topic_keys.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <limits>
#include <optional>

#include "esc/base/quantity.h"
#include "esc/base/text.h"
#include "esc/dedup/window.h"
#include "esc/wire/event_id.h"

namespace esc::catalog {
namespace {

constexpr std::int64_t kMax = std::numeric_limits<std::int64_t>::max();
constexpr std::int64_t kInt32Max = std::numeric_limits<std::int32_t>::max();
constexpr std::int64_t kJavaArrayMax = kInt32Max - 8;
// Segments must not roll too often, because each costs a file and a few KiB of memory.
constexpr std::int64_t kRollMsMin = 1000;
constexpr std::int64_t kMessageBytesMin = 1024;
constexpr std::string_view kCompressionOfProducer = "producer";

Status reject(std::string_view value, std::string_view accepted) {
  constexpr std::size_t kShownMax = 200;
  return fail(Errc::invalid_argument,
              shown(cut(value, kShownMax)) + ": the value must be " + std::string(accepted));
}

Status check_number(std::string_view value, std::int64_t min, std::int64_t max, std::int64_t* out = nullptr) {
  const auto number = parse_integer(value);
  if (!number || *number < min || *number > max) {
    return reject(value, "a whole number from " + std::to_string(min) + " to " + std::to_string(max));
  }
  if (out != nullptr) *out = *number;
  return {};
}

// Accepts values up to the node's own limit.
Status set_max_message_bytes(TopicSettings& settings, std::string_view value) {
  Status status =
      check_number(value, kMessageBytesMin, settings.message_bytes_limit, &settings.max_message_bytes);
  if (!status && parse_integer(value).value_or(0) > settings.message_bytes_limit)
    status.error().message += "; to allow more, raise topics.max_message_bytes on all nodes";
  return status;
}
std::string max_message_bytes(const TopicSettings& settings) {
  return std::to_string(settings.max_message_bytes);
}

Status set_dedup_id(TopicSettings& settings, std::string_view value) {
  if (!wire::EventIdRule::parse(value)) return reject(value, "key or header:NAME");
  settings.dedup_id = value;
  return {};
}
std::string dedup_id(const TopicSettings& settings) {
  return settings.dedup_id;
}

// Accepts the policies in any order, as Kafka does.
Status set_cleanup_policy(TopicSettings& settings, std::string_view value) {
  bool deletes = false;
  bool compacts = false;
  for (const std::string_view word : words_of(value)) {
    if (word != "delete" && word != "compact") return reject(value, "delete, compact or compact,delete");
    (word == "delete" ? deletes : compacts) = true;
  }
  settings.cleanup_delete = deletes;
  settings.cleanup_compact = compacts;
  return {};
}
std::string cleanup_policy(const TopicSettings& settings) {
  if (!settings.cleanup_compact) return "delete";
  return settings.cleanup_delete ? "compact,delete" : "compact";
}

Status set_dirty_ratio(TopicSettings& settings, std::string_view value) {
  double ratio = 0;
  const auto [end, error] = std::from_chars(value.data(), value.data() + value.size(), ratio);
  if (error != std::errc{} || end != value.data() + value.size() || !(ratio >= 0 && ratio <= 1))
    return reject(value, "a number from 0 to 1");
  settings.min_cleanable_dirty_ratio = ratio;
  return {};
}
std::string dirty_ratio(const TopicSettings& settings) {
  std::array<char, 32> text;
  const auto [end, error] =
      std::to_chars(text.data(), text.data() + text.size(), settings.min_cleanable_dirty_ratio);
  return {text.data(), error == std::errc{} ? end : text.data()};
}

Status set_topic_budget(TopicSettings& settings, std::string_view value) {
  return set_latency_budget(settings.latency_budget, value);
}
std::string topic_budget(const TopicSettings& settings) {
  return format_milliseconds(settings.latency_budget / kMicrosecond);
}

constexpr std::array<std::string_view, 5> kCodecNames = {"uncompressed", "gzip", "snappy", "lz4", "zstd"};

Status set_compression(TopicSettings& settings, std::string_view value) {
  const auto* const codec = std::ranges::find(kCodecNames, value);
  if (codec == kCodecNames.end() && value != kCompressionOfProducer)
    return reject(value, "producer, uncompressed, gzip, snappy, lz4 or zstd");
  settings.codec.reset();
  if (codec != kCodecNames.end()) settings.codec = static_cast<wire::Codec>(codec - kCodecNames.begin());
  return {};
}
std::string compression(const TopicSettings& settings) {
  return std::string(settings.codec ? kCodecNames[static_cast<std::size_t>(*settings.codec)]
                                    : kCompressionOfProducer);
}

// Validates a list of throttled replicas, which is PARTITION:BROKER,... or * for all.
Status check_throttled(std::string_view value) {
  if (value.empty() || value == "*") return {};
  for (const std::string_view pair : words_of(value)) {
    const std::size_t colon = pair.find(':');
    if (colon == std::string_view::npos || !parse_integer(pair.substr(0, colon)) ||
        !parse_integer(pair.substr(colon + 1)))
      return reject(value, "PARTITION:BROKER,... or *");
  }
  return {};
}

Status check_kept(const TopicKey& key, const KeptRule& rule, std::string_view value) {
  if (rule.max != 0) return check_number(value, rule.min, rule.max);
  if (key.type == ConfigType::list) return check_throttled(value);
  return value == "true" || value == "false" ? Status() : reject(value, "true or false");
}

constexpr auto kInt32 = ConfigType::int32;
constexpr auto kInt64 = ConfigType::int64;
constexpr auto kText = ConfigType::string;
constexpr auto kBoolean = ConfigType::boolean;
constexpr auto kList = ConfigType::list;

constexpr std::array kTopicKeys = {
    TopicKey{"cleanup.policy", "log.cleanup.policy", kList, OwnRule{set_cleanup_policy, cleanup_policy},
             "Whether old segments are deleted (delete), the latest record of each key is kept (compact), or "
             "both"},
    TopicKey{"compression.gzip.level", "compression.gzip.level", kInt32,
             NumberRule{&TopicSettings::gzip_level, -1, 9}, "Compression level for compression.type=gzip"},
    TopicKey{"compression.lz4.level", "compression.lz4.level", kInt32,
             NumberRule{&TopicSettings::lz4_level, 1, 17}, "Compression level for compression.type=lz4"},
    TopicKey{"compression.type", "compression.type", kText, OwnRule{set_compression, compression},
             "Batches that use another codec are recompressed; producer keeps the producer's codec"},
    TopicKey{"compression.zstd.level", "compression.zstd.level", kInt32,
             NumberRule{&TopicSettings::zstd_level, -131072, 22},
             "Compression level for compression.type=zstd"},
    TopicKey{"dedup.id", "", kText, OwnRule{set_dedup_id, dedup_id},
             "Source of a record's event id, either header:NAME or key"},
    TopicKey{"dedup.window.bytes", "", kInt64,
             NumberRule{&TopicSettings::dedup_window_bytes, static_cast<std::int64_t>(dedup::kBytesMin),
                        16 * static_cast<std::int64_t>(kGiB)},
             "Memory and disk limit for the event ids of a partition (40 bytes each); at the limit, the "
             "partition rejects new ids until old ones expire"},
    TopicKey{"dedup.window.ms", "", kInt64,
             NumberRule{&TopicSettings::dedup_window_ms, -1, dedup::kWindowMsMax},
             "A record is dropped if its event id was committed to the same partition within this time, and "
             "is acknowledged with the original offset; -1 or 0 disables deduplication"},
    TopicKey{
        "delete.retention.ms", "log.cleaner.delete.retention.ms", kInt64,
        NumberRule{&TopicSettings::delete_retention_ms, 0, kMax / 2},
        "Time for which compaction keeps a tombstone after it has removed the earlier records of the key"},
    TopicKey{"errors.deadletterqueue.group.enable", "", kBoolean, KeptRule{"false"},
             "No effect: there are no share groups"},
    TopicKey{"file.delete.delay.ms", "log.segment.delete.delay.ms", kInt64, KeptRule{"60000", 0, kMax},
             "No effect: a file is deleted when its last read has finished"},
    TopicKey{"flush.messages", "log.flush.interval.messages", kInt64,
             KeptRule{"9223372036854775807", 1, kMax},
             "No effect: every record is on stable storage before it is acknowledged"},
    TopicKey{"flush.ms", "log.flush.interval.ms", kInt64, KeptRule{"9223372036854775807", 0, kMax},
             "No effect: every record is on stable storage before it is acknowledged"},
    TopicKey{"follower.replication.throttled.replicas", "", kList, KeptRule{""},
             "No effect: lagging followers are throttled automatically"},
    TopicKey{"index.interval.bytes", "log.index.interval.bytes", kInt32, KeptRule{"4096", 0, kInt32Max},
             "No effect: the index interval is chosen automatically"},
    TopicKey{"leader.replication.throttled.replicas", "", kList, KeptRule{""},
             "No effect: lagging followers are throttled automatically"},
    TopicKey{"local.retention.bytes", "log.local.retention.bytes", kInt64, KeptRule{"-2", -2, kMax},
             "No effect: there is no remote storage"},
    TopicKey{"local.retention.ms", "log.local.retention.ms", kInt64, KeptRule{"-2", -2, kMax},
             "No effect: there is no remote storage"},
    TopicKey{"max.compaction.lag.ms", "log.cleaner.max.compaction.lag.ms", kInt64,
             NumberRule{&TopicSettings::max_compaction_lag_ms, kRollMsMin, kMax},
             "A segment older than this is compacted regardless of the dirty ratio; a compacted topic also "
             "rolls segments after this time"},
    TopicKey{"max.decompressed.message.bytes", "max.decompressed.message.bytes", kInt32,
             NumberRule{&TopicSettings::decompressed_record_bytes_max, 1, kJavaArrayMax},
             "Maximum size of a record in a compressed batch, after decompression"},
    TopicKey{"max.message.bytes", "message.max.bytes", kInt32,
             OwnRule{set_max_message_bytes, max_message_bytes},
             "Maximum size of a record batch as received (after compression)"},
    TopicKey{"message.timestamp.after.max.ms", "log.message.timestamp.after.max.ms", kInt64,
             NumberRule{&TopicSettings::timestamp_after_max_ms, 0, kMax},
             "A record is rejected if its timestamp is more than this far ahead of the server's clock"},
    TopicKey{"message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms", kInt64,
             NumberRule{&TopicSettings::timestamp_before_max_ms, 0, kMax},
             "A record is rejected if its timestamp is more than this far behind the server's clock"},
    TopicKey{"message.timestamp.type", "log.message.timestamp.type", kText,
             WordRule{&TopicSettings::log_append_time, "CreateTime", "LogAppendTime"},
             "Whether records keep the producer's timestamp or get the time of their append"},
    TopicKey{"min.cleanable.dirty.ratio", "log.cleaner.min.cleanable.ratio", ConfigType::real,
             OwnRule{set_dirty_ratio, dirty_ratio},
             "Sealed segments are compacted when at least this fraction of them is uncompacted"},
    TopicKey{"min.compaction.lag.ms", "log.cleaner.min.compaction.lag.ms", kInt64,
             NumberRule{&TopicSettings::min_compaction_lag_ms, 0, kMax / 2},
             "A segment with a record younger than this is not compacted"},
    TopicKey{"min.insync.replicas", "min.insync.replicas", kInt32,
             NumberRule{&TopicSettings::min_insync_replicas, 1, 32},
             "Minimum number of replicas that store a record before it is acknowledged with acks=all; a "
             "majority is always required"},
    TopicKey{"preallocate", "log.preallocate", kBoolean, KeptRule{"false"},
             "No effect: files are preallocated automatically"},
    TopicKey{kLatencyBudgetKey, "", ConfigType::real, OwnRule{set_topic_budget, topic_budget},
             "Time inside the node that 99 % of the topic's produce requests should not exceed; it is only "
             "monitored, and 0 means no budget"},
    TopicKey{"remote.copy.lag.bytes", "log.remote.copy.lag.bytes", kInt64, KeptRule{"-1", -1, kMax},
             "No effect: there is no remote storage"},
    TopicKey{"remote.copy.lag.ms", "log.remote.copy.lag.ms", kInt64, KeptRule{"0", -1, kMax},
             "No effect: there is no remote storage"},
    TopicKey{"remote.log.copy.disable", "", kBoolean, KeptRule{"false"},
             "No effect: there is no remote storage"},
    TopicKey{"remote.log.delete.on.disable", "", kBoolean, KeptRule{"false"},
             "No effect: there is no remote storage"},
    TopicKey{"remote.storage.enable", "", kBoolean, FixedRule{"false", "there is no remote storage"},
             "Segments stay on the nodes"},
    TopicKey{"retention.bytes", "log.retention.bytes", kInt64,
             NumberRule{&TopicSettings::retention_bytes, -1, kMax},
             "The oldest sealed segments are deleted when a partition exceeds this size; -1 means no limit"},
    TopicKey{"retention.ms", "log.retention.ms", kInt64, NumberRule{&TopicSettings::retention_ms, -1, kMax},
             "A segment is deleted when its newest record is older than this; -1 means no limit"},
    // Segments below 16 KiB cannot hold a useful index; above 1 GiB positions would not fit their fields.
    TopicKey{"segment.bytes", "log.segment.bytes", kInt32,
             NumberRule{&TopicSettings::segment_bytes, 16 * static_cast<std::int64_t>(kKiB),
                        static_cast<std::int64_t>(kGiB)},
             "Maximum size of a segment file"},
    TopicKey{"segment.index.bytes", "log.index.size.max.bytes", kInt32, KeptRule{"10485760", 4, kInt32Max},
             "No effect: an index is as large as its segment needs"},
    TopicKey{"segment.jitter.ms", "log.roll.jitter.ms", kInt64, KeptRule{"0", 0, kMax},
             "No effect: segments roll according to their records, which already differ between partitions"},
    TopicKey{"segment.ms", "log.roll.ms", kInt64, NumberRule{&TopicSettings::segment_ms, kRollMsMin, kMax},
             "A segment is rolled when a new record is more than this much newer than the segment's first "
             "records"},
    TopicKey{"unclean.leader.election.enable", "unclean.leader.election.enable", kBoolean,
             FixedRule{"false", "a replica that lacks acknowledged records never becomes the leader"},
             "A replica that lacks acknowledged records never becomes the leader"},
};
static_assert(std::ranges::is_sorted(kTopicKeys, {}, &TopicKey::name));

constexpr std::size_t kNameMax = 64;

// Returns the edit distance, counting insertions, deletions, substitutions and adjacent swaps (optimal string
// alignment). Both strings must have at most kNameMax characters.
std::size_t distance(std::string_view left, std::string_view right) {
  std::array<std::array<std::size_t, kNameMax + 1>, 3> rows;
  for (std::size_t i = 0; i <= left.size(); ++i) {
    auto& cost = rows[i % 3];
    const auto& before = rows[(i + 2) % 3];
    const auto& before_that = rows[(i + 1) % 3];
    for (std::size_t j = 0; j <= right.size(); ++j) {
      if (i == 0 || j == 0) {
        cost[j] = i + j;
        continue;
      }
      const std::size_t replaced = before[j - 1] + (left[i - 1] == right[j - 1] ? 0 : 1);
      cost[j] = std::min({replaced, before[j] + 1, cost[j - 1] + 1});
      const bool swapped = i > 1 && j > 1 && left[i - 1] == right[j - 2] && left[i - 2] == right[j - 1];
      if (swapped) cost[j] = std::min(cost[j], before_that[j - 2] + 1);
    }
  }
  return rows[left.size() % 3][right.size()];
}

}  // namespace

Status set_latency_budget(Nanos& budget, std::string_view value) {
  const auto microseconds = parse_milliseconds(value);
  if (!microseconds || *microseconds > 60 * kSecond / kMicrosecond)
    return reject(value, "0 for no budget, or 0.001 to 60000 milliseconds with at most three decimals");
  budget = *microseconds * kMicrosecond;
  return {};
}

bool has_latency_budget(const TopicOverrides& settings) {
  const std::string* const value = find_setting(settings, kLatencyBudgetKey);
  return value != nullptr && parse_milliseconds(*value) > 0;
}

std::span<const TopicKey> topic_keys() {
  return kTopicKeys;
}

const TopicKey* find_topic_key(std::string_view name) {
  const auto found = std::ranges::lower_bound(kTopicKeys, name, {}, &TopicKey::name);
  return found != kTopicKeys.end() && found->name == name ? &*found : nullptr;
}

std::string_view nearest_topic_key(std::string_view name) {
  std::vector<std::string_view> names;
  for (const TopicKey& key : kTopicKeys) {
    if (key.node_name == name) return key.name;
    names.push_back(key.name);
  }
  return nearest_name(name, names);
}

std::string_view nearest_name(std::string_view name, std::span<const std::string_view> names) {
  if (name.size() > kNameMax) return {};
  // Allow one edit per three characters, and at most three edits.
  std::size_t least = std::min<std::size_t>(name.size() / 3, 3) + 1;
  std::string_view nearest;
  for (const std::string_view each : names) {
    if (each.size() > kNameMax || each.size() >= name.size() + least || name.size() >= each.size() + least)
      continue;
    const std::size_t letters = distance(name, each);
    if (letters >= least) continue;
    least = letters;
    nearest = each;
  }
  return nearest;
}

const std::string* find_setting(const TopicOverrides& settings, std::string_view name) {
  const auto found = std::ranges::find(settings, name, &TopicOverrides::value_type::first);
  return found == settings.end() ? nullptr : &found->second;
}

std::string_view trimmed(std::string_view text) {
  while (text.starts_with(' ')) text.remove_prefix(1);
  while (text.ends_with(' ')) text.remove_suffix(1);
  return text;
}

std::vector<std::string_view> words_of(std::string_view list) {
  std::vector<std::string_view> words;
  for (;;) {
    const std::size_t comma = list.find(',');
    words.push_back(trimmed(list.substr(0, comma)));
    if (comma == std::string_view::npos) return words;
    list.remove_prefix(comma + 1);
  }
}

Status set(const TopicKey& key, TopicSettings& settings, std::string_view value) {
  struct Setter {
    const TopicKey& key;
    TopicSettings& settings;
    std::string_view value;
    Status operator()(const NumberRule& rule) const {
      return check_number(value, rule.min, rule.max, &(settings.*rule.field));
    }
    Status operator()(const WordRule& rule) const {
      if (value != rule.on && value != rule.off)
        return reject(value, std::string(rule.off) + " or " + std::string(rule.on));
      settings.*rule.field = value == rule.on;
      return {};
    }
    Status operator()(const OwnRule& rule) const { return rule.set(settings, value); }
    Status operator()(const KeptRule& rule) const { return check_kept(key, rule, value); }
    Status operator()(const FixedRule& rule) const {
      if (value == rule.value) return {};
      Status status = reject(value, rule.value);
      status.error().message += ", because " + std::string(rule.why);
      return status;
    }
  };
  Status status = std::visit(Setter{key, settings, value}, key.rule);
  if (!status) status.error().message = std::string(key.name) + " = " + status.error().message;
  return status;
}

std::string value_of(const TopicKey& key, const TopicSettings& settings, const std::string* kept) {
  struct Getter {
    const TopicSettings& settings;
    const std::string* kept;
    std::string operator()(const NumberRule& rule) const { return std::to_string(settings.*rule.field); }
    std::string operator()(const WordRule& rule) const {
      return std::string(settings.*rule.field ? rule.on : rule.off);
    }
    std::string operator()(const OwnRule& rule) const { return rule.get(settings); }
    std::string operator()(const KeptRule& rule) const {
      return kept != nullptr ? *kept : std::string(rule.unless_set);
    }
    std::string operator()(const FixedRule& rule) const { return std::string(rule.value); }
  };
  return std::visit(Getter{settings, kept}, key.rule);
}

}  // namespace esc::catalog
