#include "consumer.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "esc/wire/api/list_offsets.h"

namespace esc::http {

namespace {

constexpr Nanos kSweepPauseMax = 10 * kSecond;

}  // namespace

const std::set<async_client::PartitionRef>& Consumer::partitions() const {
  return membership_ == nullptr ? assigned_ : membership_->partitions();
}

bool Consumer::is_readable_with(const monitor::Permissions& permissions) const {
  const auto reads = [&](const std::string& topic) {
    return permissions.allows(auth::Operation::read, auth::ResourceType::topic, topic);
  };
  if (!std::ranges::all_of(partitions(), reads, &async_client::PartitionRef::topic)) return false;
  return membership_ == nullptr ||
         (permissions.allows(auth::Operation::read, auth::ResourceType::group, options_.group) &&
          std::ranges::all_of(membership_->subscription().topics, reads));
}

void Consumer::use(const std::shared_ptr<Kafka>& kafka) {
  if (kafka->caller() == caller()) return;
  feed_.reset();
  kafka_ = kafka;
  if (membership_ != nullptr) membership_->use(kafka);
}

Task<Outcome<void>> Consumer::subscribe(async_client::Subscription subscription) {
  co_await unsubscribe();
  membership_ =
      std::make_unique<async_client::ConsumerMembership>(kafka_, options_.group, std::move(subscription));
  auto joined = co_await membership_->joined();
  if (!joined) co_await unsubscribe();
  co_return std::move(joined);
}

Task<void> Consumer::assign(std::set<async_client::PartitionRef> partitions) {
  co_await settle();
  feed_.reset();
  assigned_ = std::move(partitions);
}

Task<void> Consumer::unsubscribe() {
  if (options_.auto_commit) (void)co_await commit();
  co_await give_up();
}

Task<void> Consumer::give_up() {
  feed_.reset();
  assigned_.clear();
  if (const auto membership = std::exchange(membership_, nullptr)) co_await membership->leave();
}

Task<void> Consumer::seek(const async_client::Offsets& offsets) {
  co_await settle();
  for (const auto& [spot, offset] : offsets) positions_[spot] = offset;
  feed_.reset();
}

// Returns the start offset of each partition. It is this instance's position if there is one, then the
// committed offset, and otherwise the result of auto.offset.reset.
Task<Outcome<async_client::Offsets>> Consumer::places(
    const std::set<async_client::PartitionRef>& partitions) {
  const auto committed = co_await async_client::committed_offsets(*kafka_, options_.group);
  async_client::Offsets places;
  for (const async_client::PartitionRef& spot : partitions) {
    const auto own = positions_.find(spot);
    if (own != positions_.end()) {
      places[spot] = own->second;
    } else if (committed && committed->contains(spot)) {
      places[spot] = committed->at(spot);
    } else {
      const auto offset = co_await async_client::find_offset(
          *kafka_, spot.topic, spot.partition,
          options_.from_first ? wire::kEarliestTimestamp : wire::kLatestTimestamp, options_.isolation);
      if (!offset) co_return std::unexpected(offset.error());
      places[spot] = *offset;
    }
  }
  co_return std::move(places);
}

// Ensures that feed_ fetches the currently assigned partitions.
Task<Outcome<void>> Consumer::prepare(Nanos at_most) {
  if (membership_ != nullptr) {
    if (membership_->partitions().empty())
      co_await membership_->changed_since(membership_->version(), at_most);
    if (membership_->failure()) co_return std::unexpected(*membership_->failure());
    if (feed_version_ != membership_->version()) feed_.reset();
    feed_version_ = membership_->version();
  }
  if (feed_ != nullptr || partitions().empty()) co_return Outcome<void>();
  const std::set<async_client::PartitionRef> now = partitions();
  std::erase_if(positions_, [&now](const auto& entry) { return !now.contains(entry.first); });
  auto from = co_await places(now);
  if (!from) co_return std::unexpected(std::move(from.error()));
  positions_ = *from;
  feed_ = std::make_unique<async_client::Feed>(
      *kafka_, std::move(*from),
      async_client::Feed::Options{.restart_at_end = !options_.from_first, .isolation = options_.isolation});
  co_return Outcome<void>();
}

Task<void> Consumer::authorize_prefetched() {
  co_await settle();
  if (feed_ == nullptr) co_return;
  const bool is_allowed = co_await feed_->may_read_held();
  if (!is_allowed) feed_.reset();
}

Task<Outcome<std::vector<async_client::ReadRecord>>> Consumer::next(Nanos at_most, std::size_t bytes_max) {
  if (membership_ == nullptr && assigned_.empty())
    co_return reject(409, 40903, "this consumer has no subscription and no assigned partitions");
  co_await settle();
  if (options_.auto_commit) (void)co_await commit();
  const auto end = std::chrono::steady_clock::now() + std::chrono::nanoseconds(at_most);
  const auto prepared = co_await prepare(at_most);
  if (!prepared) co_return std::unexpected(prepared.error());
  std::vector<async_client::ReadRecord> records;
  if (feed_ != nullptr && !interrupted_) {
    const std::chrono::nanoseconds left = end - std::chrono::steady_clock::now();
    records = co_await feed_->next(std::max<Nanos>(left.count(), 0), bytes_max);
    if (records.empty() && feed_->rejected())
      co_return reject(403, 40301, "the ACLs deny Read on at least one of the topics");
  }
  not_delivered_ = records.size();
  co_return std::move(records);
}

void Consumer::give(std::span<const async_client::ReadRecord> records, std::shared_ptr<Delivery> delivery) {
  delivery_ = std::move(delivery);
  behind_delivery_.clear();
  for (const async_client::ReadRecord& record : records)
    behind_delivery_[{record.topic, record.partition}] = record.offset + 1;
  not_delivered_ -= records.size();
}

// Advances the positions if the client received the last response. Undelivered records are fetched again.
Task<void> Consumer::settle() {
  const std::shared_ptr<Delivery> delivery = std::exchange(delivery_, nullptr);
  const async_client::Offsets behind = std::exchange(behind_delivery_, {});
  const bool taken = delivery == nullptr || co_await delivery->taken();
  if (taken) {
    for (const auto& [spot, offset] : behind) positions_[spot] = offset;
  }
  if (std::exchange(not_delivered_, 0) > 0 || !taken) feed_.reset();
  // Skip aborted records at the end of a partition, which would otherwise count as lag.
  if (feed_ != nullptr) positions_ = feed_->positions();
}

Task<Outcome<async_client::Offsets>> Consumer::commit(const async_client::Offsets* offsets) {
  co_await settle();
  async_client::Offsets all = offsets == nullptr ? positions_ : *offsets;
  // Do not commit partitions that have been reassigned to another member.
  if (offsets == nullptr)
    std::erase_if(all, [this](const auto& entry) { return !partitions().contains(entry.first); });
  if (all.empty()) co_return std::move(all);
  async_client::Committer who;
  if (membership_ != nullptr) who = {membership_->id(), membership_->epoch()};
  const auto committed = co_await async_client::commit_offsets(*kafka_, options_.group, all, who);
  if (!committed) co_return std::unexpected(committed.error());
  co_return std::move(all);
}

void Consumer::interrupt() {
  interrupted_ = true;
  if (membership_ != nullptr) membership_->interrupt();
  if (feed_ != nullptr) feed_->interrupt();
}

Outcome<std::shared_ptr<Consumers::Place>> Consumers::add(const std::string& name,
                                                          std::shared_ptr<Kafka> kafka,
                                                          Consumer::Options options) {
  if (places_.size() >= kCountMax)
    return reject(429, 42901,
                  fmt::format("this node has reached its limit of {} REST consumers: delete unused "
                              "consumers, or use another node",
                              kCountMax));
  const std::pair key(options.group, name);
  if (places_.contains(key))
    return reject(409, 40902, "consumer " + name + " already exists in this consumer group");
  auto place = std::shared_ptr<Place>(new Place{.consumer = Consumer(std::move(kafka), std::move(options)),
                                                .asked = std::chrono::steady_clock::now()});
  places_[key] = place;
  return place;
}

Outcome<std::shared_ptr<Consumers::Place>> Consumers::find(const std::string& group,
                                                           const std::string& name) {
  const auto found = places_.find({group, name});
  if (found == places_.end()) return reject(404, 40403, std::string(kNotHere) + name + " in group " + group);
  found->second->asked = std::chrono::steady_clock::now();
  return found->second;
}

Task<void> Consumers::sweep() {
  while (true) {
    co_await kafka_.pause(std::min(kSweepPauseMax, idle_max_));
    std::vector<std::shared_ptr<Place>> late;
    const auto since = std::chrono::steady_clock::now() - std::chrono::nanoseconds(idle_max_);
    for (auto entry = places_.begin(); entry != places_.end();) {
      const bool ends = !entry->second->busy && entry->second->asked < since;
      if (ends) late.push_back(entry->second);
      entry = ends ? places_.erase(entry) : std::next(entry);
    }
    for (const auto& place : late) co_await place->consumer.give_up();
  }
}

}  // namespace esc::http
