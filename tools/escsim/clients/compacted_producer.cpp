#include "compacted_producer.h"

#include <fmt/format.h>

#include "checks/file_checks.h"
#include "esc/base/text.h"
#include "world/topics.h"

namespace esc::escsim {
namespace {

using wire::ErrorCode;

constexpr Nanos kKeeperRetry = 30 * kMillisecond;
constexpr std::size_t kKeys = 12;

}  // namespace

CompactedProducer::CompactedProducer(World& world, std::uint32_t host_number, std::string name, Prng prng)
    : Sender(world, host_number, std::move(name), prng) {
  topic_ = kTable;
  for (std::size_t i = 0; i < kKeys; ++i) keys_.push_back("key" + std::to_string(i));
}

Nanos CompactedProducer::work(Nanos now) {
  if (asking_ || (created_ && stopping())) return INT64_MAX;
  if (now < next_) return next_;
  next_ = now + prng_.between(1, 25) * kMillisecond;
  if (!created_) {
    create();
  } else if (leader_link(0) != nullptr) {
    put();
  }
  return next_;
}

void CompactedProducer::create() {
  asking_ = true;
  // Deleted keys are forgotten while a node restarts.
  const wire::CreateTopicsRequest::Config configs[] = {kAnyClock,
                                                       {.name = "cleanup.policy", .value = "compact"},
                                                       {.name = "delete.retention.ms", .value = "50"},
                                                       {.name = "min.cleanable.dirty.ratio", .value = "0.1"}};
  create_topic(configs, [this](bool exists) {
    asking_ = false;
    created_ = exists;
    next_ = loop_->now() + kKeeperRetry;
  });
}

// One request at a time, so that the last answer about a key is its last word.
void CompactedProducer::put() {
  const std::size_t place = prng_.below(keys_.size());
  const std::string key = keys_[place];
  Value value;
  ++puts_;
  if (!prng_.chance(1, 3)) value.text = fmt::format("{}:{}", puts_, std::string(prng_.below(700), 'v'));
  wire::BatchBuilder builder(scratch_, {});
  const wire::NullableBytes bytes =
      value.text ? wire::NullableBytes(as_bytes(*value.text)) : wire::NullableBytes();
  ESC_ASSERT(builder.append(loop_->wall_ms(), wire::NullableBytes(as_bytes(key)), bytes));
  const ByteView built = builder.finish();
  const std::vector<std::byte> batch(built.begin(), built.end());
  asking_ = true;
  send(0, batch, [this, place, key, value](const ByteView* body) mutable {
    asking_ = false;
    const auto result = body == nullptr ? std::nullopt : outcome(*body);
    value.in_doubt = !result || result->code != ErrorCode::none;
    world_.trace.note(name_, "{} is {}{}", key, value.text ? value.text->substr(0, 8) : "deleted",
                      value.in_doubt ? " (outcome unknown)" : "");
    if (value.in_doubt) {
      keys_[place] = "key" + std::to_string(kKeys + puts_);
      forget_leaders();
      next_ = loop_->now() + kKeeperRetry;
    } else {
      ++acknowledged_;
    }
    table_[key] = std::move(value);
  });
}

void CompactedProducer::check(const std::vector<std::unique_ptr<Host>>& hosts) const {
  for (const auto& host : hosts) {
    const catalog::Topic* const topic =
        host->shards().front()->broker().context().cluster().catalog().find(kTable);
    if (topic == nullptr || host->is_placed(topic->partitions.front().group)) check(*host);
  }
}

void CompactedProducer::check(const Host& host) const {
  std::map<std::string, std::optional<std::string>> found;
  const std::vector<std::byte> stored = stored_batches(host, world_.model, kTable);
  wire::BatchIterator batches(stored);
  while (const auto batch = batches.next()) {
    wire::RecordIterator records(batch->payload(), batch->record_count());
    while (const auto record = records.next()) {
      if (!record->key) continue;
      auto& value = found[std::string(as_text(*record->key))];
      value.reset();
      if (record->value) value = std::string(as_text(*record->value));
    }
  }
  for (const auto& [key, value] : table_) {
    const auto there = found.find(key);
    const std::optional<std::string> now = there == found.end() ? std::nullopt : there->second;
    if (value.in_doubt) world_.model.probes().hit(Probe::unknown_value);
    if (value.in_doubt || now == value.text) continue;
    const auto text = [](const auto& each) { return each ? each->substr(0, 8) : std::string("deleted"); };
    return world_.model.fail(fmt::format("{}: the key {} of the table is {}, not {}", host.name(), key,
                                         text(now), text(value.text)));
  }
}

}  // namespace esc::escsim
