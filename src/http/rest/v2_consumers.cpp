// The REST v2 handlers for consumer instances. An instance exists only on the node that created it, and its
// base_uri points to that node.
#include <fmt/format.h>

#include <algorithm>
#include <span>

#include "../handlers.h"
#include "../parameters.h"
#include "../services.h"
#include "delivery.h"
#include "esc/async/busy.h"
#include "esc/base/random_bytes.h"
#include "esc/base/text.h"
#include "esc/wire/api/list_offsets.h"
#include "times.h"
#include "v2.h"

namespace esc::http {

namespace {

constexpr std::int64_t kWaitMsMax = 60'000;
constexpr std::int64_t kBytesMax = 16 * kMiB;
constexpr unsigned kFound = 200;
constexpr unsigned kBusy = 409;
constexpr int kWrongOption = 42203;  // the error code for an invalid consumer setting

// Gives one request exclusive use of a consumer instance.
class Claim {
 public:
  explicit Claim(std::shared_ptr<Consumers::Place> place) : place_(std::move(place)) { place_->busy = true; }
  Claim(Claim&&) = default;
  Claim& operator=(Claim&&) = delete;
  ~Claim() {
    if (place_ != nullptr) place_->busy = false;
  }
  Consumer* operator->() const { return &place_->consumer; }

 private:
  std::shared_ptr<Consumers::Place> place_;
};

// A client's address can change between requests, for example behind a load balancer. An address that the
// ACLs deny must neither see the instance's topics nor disturb it.
Task<Outcome<std::shared_ptr<Consumers::Place>>> find_instance(Call& call) {
  auto place = call.services.consumers.find(call.parts[0], call.parts[1]);
  if (!place || (*place)->consumer.caller() == call.kafka.caller()) co_return std::move(place);
  const auto permissions = co_await permissions_of(call.services);
  place = call.services.consumers.find(call.parts[0], call.parts[1]);  // it may have been deleted meanwhile
  if (!place || (*place)->consumer.is_readable_with(*permissions)) co_return std::move(place);
  co_return reject(
      403, 40301,
      "the ACLs do not allow reading this consumer's group and topics from " + call.kafka.caller().host);
}

Task<Outcome<Claim>> claim(Call& call) {
  auto place = co_await find_instance(call);
  if (!place) co_return std::unexpected(std::move(place.error()));
  if ((*place)->busy) co_return reject(409, 40904, "this consumer is busy with another request");
  (*place)->consumer.use(call.services.shared_kafka);
  co_return Claim(std::move(*place));
}

std::string new_name() {
  return "rest-consumer-" + in_hex(random_bytes(8));
}

// Reads a list of {"topic", "partition"}. Entries of "offsets" and "timestamps" also have an offset or a
// time.
async_client::Offsets spots_in(Fields& fields, std::string_view list) {
  async_client::Offsets spots;
  int index = 0;
  for (const json::JsonView& item : fields.list(list)) {
    Fields spot = fields.inner(item, fmt::format("{}[{}]", list, index++));
    std::string topic = spot.needed_text("topic");
    const auto partition = static_cast<std::int32_t>(spot.needed_number("partition", 0, INT32_MAX));
    std::int64_t number = 0;
    if (list == "offsets") number = spot.needed_number("offset", 0, INT64_MAX - 1);
    if (list == "timestamps") number = needed_time(spot, "timestamp");
    if (list != "partitions") spot.pass_over({"metadata"});
    spots[{std::move(topic), partition}] = number;
    fields.take_error(spot);
  }
  return spots;
}

// Reads a body whose only field is the required list of partitions named `list`.
Outcome<async_client::Offsets> spots_of(const Call& call, std::string_view list) {
  const auto body = call.object();
  if (!body) return std::unexpected(body.error());
  Fields fields(*body, 422);
  (void)fields.needed_list(list);
  async_client::Offsets spots = spots_in(fields, list);
  if (const auto read = fields.check(); !read) return std::unexpected(read.error());
  return spots;
}

Json spots_json(const std::set<async_client::PartitionRef>& partitions) {
  Json list = Json::array();
  for (const async_client::PartitionRef& spot : partitions)
    list.push_back({{"topic", spot.topic}, {"partition", spot.partition}});
  Json json = Json::object();
  json["partitions"] = std::move(list);
  return json;
}

// Seeks to the beginning or the end of the partitions in the body.
Task<HandlerResult> seek_to(Call& call, std::int64_t timestamp) {
  auto consumer = co_await claim(call);
  if (!consumer) co_return std::unexpected(std::move(consumer.error()));
  auto spots = spots_of(call, "partitions");
  if (!spots) co_return std::unexpected(std::move(spots.error()));
  for (auto& [spot, offset] : *spots) {
    const auto found = co_await async_client::find_offset(call.kafka, spot.topic, spot.partition, timestamp,
                                                          (*consumer)->options().isolation);
    if (!found) co_return std::unexpected(found.error());
    offset = *found;
  }
  co_await (*consumer)->seek(*spots);
  co_return no_content();
}

// Responds with the next records. Returns null if the response was empty and needs no confirmation.
Task<Outcome<std::shared_ptr<Delivery>>> give_records(Call& call, ops::HttpExchange& exchange) {
  auto consumer = co_await claim(call);
  if (!consumer) co_return std::unexpected(std::move(consumer.error()));
  const Consumer::Options& options = (*consumer)->options();
  const std::string_view accepted = call.request.field("Accept");
  if (v2::format_in(accepted) && v2::format_in(accepted) != options.format)
    co_return reject(406, 40601, fmt::format("this consumer's format is {}", v2::name_of(options.format)));
  Fields query(call.query);
  const auto wait_ms = query.number("timeout");
  const std::int64_t bytes = std::min(query.number("max_bytes", 1).value_or(kMiB), kBytesMax);
  if (const auto read = query.check(); !read) co_return std::unexpected(read.error());
  const Nanos wait = wait_ms ? std::min(*wait_ms, kWaitMsMax) * kMillisecond : options.wait;
  if (call.services.options.requires_authentication()) co_await (*consumer)->authorize_prefetched();
  const auto records = co_await (*consumer)->next(wait, static_cast<std::size_t>(bytes));
  if (!records) co_return std::unexpected(records.error());
  const v2::Embedded embedded = v2::embed(*records, options.format);
  if (embedded.failure && embedded.count == 0) co_return std::unexpected(*embedded.failure);
  ops::HttpResponse answer = v2::records_response(embedded, options.format);
  if (records->empty()) {
    exchange.respond(std::move(answer));
    co_return nullptr;
  }
  auto delivery = std::make_shared<Delivery>(call.kafka, exchange);
  (*consumer)->give(std::span(*records).first(embedded.count), delivery);
  co_await delivery->send(std::move(answer));
  co_return std::move(delivery);
}

// Returns true if another node has an instance with this name, which can happen behind a load balancer.
Task<bool> is_elsewhere(Call& call, const std::string& name) {
  ops::HttpRequest lookup_request{.method = "GET", .target = {}, .fields = {}, .body = {}};
  lookup_request.target =
      "/consumers/" + percent_encoded(call.parts[0]) + "/instances/" + percent_encoded(name) + "/assignments";
  auto answer = co_await call.services.others.ask(lookup_request, call);
  if (!answer) co_return false;
  answer->take();
  co_return answer->answer.status == kFound || answer->answer.status == kBusy;
}

}  // namespace

Task<HandlerResult> v2_create_consumer(Call& call) {
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 422);
  // These settings are ignored, because the node never waits for a minimum amount of data.
  fields.pass_over({"fetch.min.bytes", "responseMinBytes"});
  const client::Isolation isolation = wanted_isolation(fields, "isolation.level", kWrongOption);
  const std::string format = fields.text("format").value_or("binary");
  const std::string reset = fields.text("auto.offset.reset").value_or("latest");
  const auto commits = fields.truth("auto.commit.enable");
  const auto also_commits = fields.truth("enable.auto.commit");  // the name in Strimzi's bridge
  const auto wait_ms = fields.number("consumer.request.timeout.ms");
  const auto given_name = fields.text("name");
  const auto given_id = fields.text("id");
  const std::string name = given_id.value_or(given_name.value_or(new_name()));
  const auto known = v2::format_named(format);
  if (!known) fields.reject_field("format", "must be binary, json or text, not " + format, kWrongOption);
  if (reset != "earliest" && reset != "latest")
    fields.reject_field("auto.offset.reset", "must be earliest or latest, not " + reset, kWrongOption);
  if (const auto read = fields.check(); !read) co_return std::unexpected(read.error());
  Consumer::Options options{.group = call.parts[0],
                            .format = *known,
                            .from_first = reset == "earliest",
                            .auto_commit = commits.value_or(also_commits.value_or(true)),
                            .isolation = isolation};
  if (wait_ms) options.wait = std::min(*wait_ms, kWaitMsMax) * kMillisecond;
  const bool elsewhere = (given_id || given_name) && co_await is_elsewhere(call, name);
  if (elsewhere)
    co_return reject(409, 40902,
                     "consumer " + name + " already exists in this consumer group, on another node");
  const auto place = call.services.consumers.add(name, call.services.shared_kafka, std::move(options));
  if (!place && call.services.consumers.count() >= Consumers::kCountMax)
    call.services.options.usage->reject(obs::HttpUsage::Limit::consumers, call.services.subject);
  if (!place) co_return std::unexpected(place.error());
  const std::string uri =
      call.base + "/consumers/" + percent_encoded(call.parts[0]) + "/instances/" + percent_encoded(name);
  co_return v2::respond(call, {{"instance_id", name}, {"base_uri", uri}});
}

Task<HandlerResult> v2_delete_consumer(Call& call) {
  // Clients often delete an instance while another of their threads still polls it.
  const auto place = co_await find_instance(call);
  if (!place) co_return std::unexpected(place.error());
  call.services.consumers.remove(call.parts[0], call.parts[1]);
  (*place)->consumer.interrupt();
  while ((*place)->busy) co_await call.kafka.pause(async::kOthersPause);
  (*place)->consumer.use(call.services.shared_kafka);
  co_await (*place)->consumer.close();
  co_return no_content();
}

Task<HandlerResult> v2_subscribe(Call& call) {
  auto consumer = co_await claim(call);
  if (!consumer) co_return std::unexpected(std::move(consumer.error()));
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 422);
  async_client::Subscription subscription{.topics = {}, .pattern = fields.text("topic_pattern").value_or("")};
  for (const json::JsonView& topic : fields.list("topics")) {
    subscription.topics.push_back(topic.string().value_or(""));
    if (subscription.topics.back().empty()) fields.reject_field("topics", "must be an array of topic names");
  }
  if (const auto read = fields.check(); !read) co_return std::unexpected(read.error());
  if (subscription.topics.empty() == subscription.pattern.empty())
    co_return reject(422, "specify either topics or topic_pattern");
  if ((*consumer)->membership() == nullptr && !(*consumer)->partitions().empty())
    co_return reject(409, 40903,
                     "this consumer cannot subscribe, because it has manually assigned partitions");
  const auto subscribed = co_await (*consumer)->subscribe(std::move(subscription));
  if (!subscribed) co_return std::unexpected(subscribed.error());
  co_return no_content();
}

Task<HandlerResult> v2_subscription(Call& call) {
  auto consumer = co_await claim(call);
  if (!consumer) co_return std::unexpected(std::move(consumer.error()));
  Json topics = Json::array();
  if (const async_client::ConsumerMembership* membership = (*consumer)->membership()) {
    for (const std::string& topic : membership->subscription().topics) topics.push_back(topic);
  }
  Json json = Json::object();
  json["topics"] = std::move(topics);
  co_return v2::respond(call, json);
}

Task<HandlerResult> v2_unsubscribe(Call& call) {
  auto consumer = co_await claim(call);
  if (!consumer) co_return std::unexpected(std::move(consumer.error()));
  co_await (*consumer)->unsubscribe();
  co_return no_content();
}

Task<HandlerResult> v2_assign(Call& call) {
  auto consumer = co_await claim(call);
  if (!consumer) co_return std::unexpected(std::move(consumer.error()));
  const auto spots = spots_of(call, "partitions");
  if (!spots) co_return std::unexpected(spots.error());
  if ((*consumer)->membership() != nullptr)
    co_return reject(409, 40903,
                     "partitions cannot be assigned manually, because this consumer has a subscription");
  std::set<async_client::PartitionRef> partitions;
  for (const auto& [spot, offset] : *spots) partitions.insert(spot);
  co_await (*consumer)->assign(std::move(partitions));
  co_return no_content();
}

Task<HandlerResult> v2_assignment(Call& call) {
  auto consumer = co_await claim(call);
  if (!consumer) co_return std::unexpected(std::move(consumer.error()));
  co_return v2::respond(call, spots_json((*consumer)->partitions()));
}

Task<HandlerResult> v2_seek(Call& call) {
  auto consumer = co_await claim(call);
  if (!consumer) co_return std::unexpected(std::move(consumer.error()));
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 422);
  async_client::Offsets places = spots_in(fields, "offsets");
  const async_client::Offsets times = spots_in(fields, "timestamps");
  if (const auto read = fields.check(); !read) co_return std::unexpected(read.error());
  if (places.empty() && times.empty()) co_return reject(422, "specify offsets or timestamps");
  const client::Isolation isolation = (*consumer)->options().isolation;
  for (const auto& [spot, time] : times) {
    auto found = co_await async_client::find_offset(call.kafka, spot.topic, spot.partition, time, isolation);
    if (found && *found < 0)  // all records are older
      found = co_await async_client::find_offset(call.kafka, spot.topic, spot.partition,
                                                 wire::kLatestTimestamp, isolation);
    if (!found) co_return std::unexpected(found.error());
    places[spot] = *found;
  }
  co_await (*consumer)->seek(places);
  co_return no_content();
}

Task<HandlerResult> v2_seek_first(Call& call) {
  co_return co_await seek_to(call, wire::kEarliestTimestamp);
}

Task<HandlerResult> v2_seek_end(Call& call) {
  co_return co_await seek_to(call, wire::kLatestTimestamp);
}

// The instance is released for the next request while the client is still reading the response.
Task<Outcome<void>> v2_consume(Call& call, ops::HttpExchange& exchange) {
  const auto delivery = co_await give_records(call, exchange);
  if (!delivery) co_return std::unexpected(delivery.error());
  if (*delivery != nullptr) co_await (*delivery)->watch();
  co_return Outcome<void>();
}

// The client sends the offset of the last record that it processed, so the next offset is committed.
Task<HandlerResult> v2_commit(Call& call) {
  auto consumer = co_await claim(call);
  if (!consumer) co_return std::unexpected(std::move(consumer.error()));
  std::optional<async_client::Offsets> named;
  if (!call.request.body.empty()) {
    const auto body = call.object();
    if (!body) co_return std::unexpected(body.error());
    Fields fields(*body, 422);
    async_client::Offsets offsets = spots_in(fields, "offsets");
    if (const auto read = fields.check(); !read) co_return std::unexpected(read.error());
    for (auto& [spot, offset] : offsets) ++offset;
    if (body->member("offsets")) named = std::move(offsets);
  }
  const auto committed = co_await (*consumer)->commit(named ? &*named : nullptr);
  if (!committed) co_return std::unexpected(committed.error());
  Json list = Json::array();
  for (const auto& [spot, offset] : *committed) {
    if (offset == 0) continue;  // no record has been consumed yet
    const std::int64_t done = offset - 1;
    list.push_back(
        {{"topic", spot.topic}, {"partition", spot.partition}, {"consumed", done}, {"committed", done}});
  }
  co_return v2::respond(call, list);
}

Task<HandlerResult> v2_committed(Call& call) {
  const auto spots = spots_of(call, "partitions");
  if (!spots) co_return std::unexpected(spots.error());
  const auto committed = co_await async_client::committed_offsets(call.kafka, call.parts[0]);
  if (!committed) co_return std::unexpected(committed.error());
  Json list = Json::array();
  for (const auto& [spot, ignored] : *spots) {
    const auto found = committed->find(spot);
    if (found == committed->end()) continue;
    list.push_back(
        {{"topic", spot.topic}, {"partition", spot.partition}, {"offset", found->second}, {"metadata", ""}});
  }
  Json json = Json::object();
  json["offsets"] = std::move(list);
  co_return v2::respond(call, json);
}

}  // namespace esc::http
