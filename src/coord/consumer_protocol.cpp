#include "consumer_protocol.h"

#include <set>
#include <string_view>

#include "esc/coord/assigned.h"
#include "in_order.h"

namespace esc::coord {
namespace {

// Reads big-endian, non-flexible Kafka fields. A read past the end returns zero and sets failed().
class Reader {
 public:
  explicit Reader(ByteView bytes) : bytes_(bytes) {}

  template <std::integral T>
  T number() {
    const ByteView raw = take(sizeof(T));
    return raw.size() == sizeof(T) ? load_be<T>(raw.data()) : T{};
  }
  std::string_view text() { return as_text(take(size(number<std::int16_t>()))); }
  void skip_bytes() {  // a length of -1 means null
    const auto count = number<std::int32_t>();
    if (count > 0) (void)take(size(count));
  }
  // Reads the length of an array whose items have at least `bytes_each` bytes. Returns 0 for null.
  std::size_t count(std::size_t bytes_each) {
    const auto items = number<std::int32_t>();
    if (items < -1 || (items > 0 && size(items) > bytes_.size() / bytes_each)) failed_ = true;
    return failed_ || items < 0 ? 0 : size(items);
  }
  [[nodiscard]] bool failed() const { return failed_; }

 private:
  static std::size_t size(std::int32_t count) { return static_cast<std::size_t>(count); }
  ByteView take(std::size_t count) {
    if (failed_ || count > bytes_.size()) {
      failed_ = true;
      return {};
    }
    const ByteView taken = bytes_.first(count);
    bytes_ = bytes_.subspan(count);
    return taken;
  }

  ByteView bytes_;
  bool failed_ = false;
};

class Writer {
 public:
  template <std::integral T>
  void number(T value) {
    const std::size_t at = bytes.size();
    bytes.resize(at + sizeof value);
    store_be(bytes.data() + at, value);
  }
  void text(std::string_view value) {
    number(static_cast<std::int16_t>(value.size()));
    const ByteView raw = as_bytes(value);
    bytes.insert(bytes.end(), raw.begin(), raw.end());
  }
  std::vector<std::byte> bytes;
};

Partitions read_partitions(Reader& reader, const Topics& topics) {
  Partitions partitions;
  for (std::size_t left = reader.count(6); left > 0; --left) {
    const auto topic = topics.find(reader.text());
    for (std::size_t more = reader.count(4); more > 0; --more) {
      const auto index = reader.number<std::int32_t>();
      if (topic && index >= 0 && index < topic->partitions) partitions.push_back({topic->id, index});
    }
  }
  sort_unique(partitions);
  return partitions;
}

}  // namespace

std::optional<Subscription> read_subscription(ByteView metadata, const Topics& topics) {
  Reader reader(metadata);
  Subscription subscription;
  subscription.version = reader.number<std::int16_t>();
  for (std::size_t left = reader.count(2); left > 0; --left) subscription.topics.emplace_back(reader.text());
  reader.skip_bytes();  // the assignor's user data
  if (subscription.version >= 1) subscription.owned = read_partitions(reader, topics);
  if (subscription.version >= 2) (void)reader.number<std::int32_t>();  // generation
  if (subscription.version >= 3) {
    Reader ahead = reader;  // peek at the length, which is -1 for null
    if (ahead.number<std::int16_t>() >= 0) subscription.rack = std::string(reader.text());
  }
  if (reader.failed() || subscription.version < 0) return std::nullopt;
  sort_unique(subscription.topics);
  return subscription;
}

std::vector<std::byte> write_assignment(const Partitions& partitions, std::int16_t version,
                                        const Topics& topics) {
  Writer writer;
  writer.number(version);
  const std::size_t count_at = writer.bytes.size();
  writer.number(std::int32_t{0});
  std::int32_t count = 0;
  for (auto at = partitions.begin(); at != partitions.end();) {
    const auto end = std::ranges::find_if(
        at, partitions.end(), [&](const TopicPartition& each) { return each.topic != at->topic; });
    if (const auto topic = topics.find(at->topic)) {
      ++count;
      writer.text(topic->name);
      writer.number(static_cast<std::int32_t>(end - at));
      for (; at != end; ++at) writer.number(at->index);
    }
    at = end;
  }
  store_be(writer.bytes.data() + count_at, count);
  writer.number(std::int32_t{-1});  // null user data
  return std::move(writer.bytes);
}

Partitions read_assignment(ByteView assignment, const Topics& topics) {
  Reader reader(assignment);
  (void)reader.number<std::int16_t>();
  return read_partitions(reader, topics);
}

bool has_user_data(ByteView assignment, const Topics& topics) {
  Reader reader(assignment);
  (void)reader.number<std::int16_t>();
  (void)read_partitions(reader, topics);
  return reader.number<std::int32_t>() > 0;
}

Partitions assigned_partitions(const StoredGroup& group, const Topics& topics) {
  std::set<TopicPartition> all;
  for (const auto& [id, member] : group.consumers) {
    all.insert(member.assigned.begin(), member.assigned.end());
    all.insert(member.revoking.begin(), member.revoking.end());
  }
  if (group.protocol_type == kConsumerType) {
    for (const auto& [id, member] : group.members) {
      const Partitions own = read_assignment(member.assignment, topics);
      all.insert(own.begin(), own.end());
    }
  }
  return {all.begin(), all.end()};
}

}  // namespace esc::coord
