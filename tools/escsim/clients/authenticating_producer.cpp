#include "authenticating_producer.h"

#include <fmt/format.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>
#include <array>

#include "esc/base/base64.h"
#include "esc/wire/api/sasl_authenticate.h"
#include "esc/wire/api/sasl_handshake.h"

namespace esc::escsim {
namespace {

using wire::ErrorCode;

constexpr std::int16_t kGuestHandshake = 1;
constexpr std::int16_t kGuestAuthenticate = 2;
constexpr std::int16_t kGuestFetch = 11;
constexpr std::int32_t kGuestBytes = 32 * 1024;
constexpr std::int64_t kGuestWaitMs = 1200;  // less than a call may take
constexpr std::string_view kBareFrom = "n,,";

std::string hmac_of(std::string_view key, std::string_view text) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> out{};
  unsigned int bytes = 0;
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
       reinterpret_cast<const unsigned char*>(text.data()), text.size(), out.data(), &bytes);
  return {reinterpret_cast<const char*>(out.data()), bytes};
}

}  // namespace

AuthenticatingProducer::AuthenticatingProducer(World& world, std::uint32_t host_number, std::string name,
                                               Prng prng, std::uint64_t first_number,
                                               std::shared_ptr<const Standing> standing)
    : Sender(world, host_number, std::move(name), prng),
      standing_(std::move(standing)),
      positions_(static_cast<std::size_t>(world.scenario.partitions), 0),
      next_number_(first_number) {}

Nanos AuthenticatingProducer::work(Nanos now) {
  if (link_ != nullptr) {
    link_->check_timeouts();
    ESC_ASSERT_MSG(link_->nonsense() == nullptr, link_->nonsense());
    if (link_->dead() || leaves_) leave();
  }
  std::erase_if(ended_, [](const auto& link) { return link->destructible(); });
  if (!asking_ && !stopping() && now >= next_) {
    if (link_ == nullptr) {
      dial();
    } else if (prng_.chance(1, 2)) {
      read();
    } else {
      write();
    }
  }
  const Nanos due = asking_ || stopping() ? INT64_MAX : next_;
  return link_ == nullptr ? due : std::min(due, link_->next_deadline());
}

template <class Request>
void AuthenticatingProducer::call(const Request& request, std::int16_t version,
                                  KafkaLink::ResponseHandler answer) {
  asking_ = true;
  link_->call(request, version, kCallTimeout, [this, answer = std::move(answer)](const ByteView* body) {
    asking_ = false;
    next_ = loop_->now() + prng_.between(0, world_.scenario.think_max);
    if (body == nullptr) {
      leaves_ = true;
    } else {
      answer(body);
    }
  });
}

void AuthenticatingProducer::leave() {
  link_->close();
  ended_.push_back(std::move(link_));
  next_ = loop_->now() + prng_.between(20, 300) * kMillisecond;
}

// --- the login --------------------------------------------------------------------------------------------

void AuthenticatingProducer::dial() {
  const auto node = static_cast<sim::HostNumber>(prng_.between(1, world_.scenario.nodes));
  link_ = std::make_unique<KafkaLink>(*loop_, sim::address_of(node), kLoginPort, "escsim");
  leaves_ = false;
  led_here_.assign(positions_.size(), true);
  dialled_at_ = loop_->now();
  forges_ = prng_.chance(1, 8);
  password_ = standing_->password;
  scram_.emplace(auth::Hash::sha_256, std::string(kGuest), password_, "n" + std::to_string(prng_.next()));
  first_ = scram_->first();
  call(wire::SaslHandshakeRequest{.mechanism = "SCRAM-SHA-256"}, kGuestHandshake, [this](const ByteView*) {
    say(first_, [this](std::string_view challenge) {
      const auto answer = scram_->respond(challenge);
      if (!answer) return world_.model.fail(name_ + ": " + answer.error().message);
      say(forges_ ? forge(challenge) : *answer, [this](std::string_view) { on_authenticated(); });
    });
  });
}

void AuthenticatingProducer::say(const std::string& message, std::function<void(std::string_view)> then) {
  const wire::SaslAuthenticateRequest request{.auth_bytes = as_bytes(message)};
  call(request, kGuestAuthenticate, [this, then = std::move(then)](const ByteView* body) {
    const Reply<wire::SaslAuthenticateResponse> answer(*body, kGuestAuthenticate);
    if (!answer) return world_.model.fail(name_ + ": malformed SaslAuthenticate response");
    if (answer->error_code == ErrorCode::none) return then(as_text(answer->auth_bytes));
    world_.trace.event(name_, "authentication failed: {}", wire::to_string(answer->error_code));
    leaves_ = true;
  });
}

// As he would answer, but for the nonce: it only ends like the one that he was sent.
std::string AuthenticatingProducer::forge(std::string_view challenge) const {
  const std::string salted =
      auth::salted_password(auth::Hash::sha_256, password_, kGuestSalt, auth::kIterationsMin);
  const auth::Credential credential =
      auth::credential_of(auth::Hash::sha_256, salted, kGuestSalt, auth::kIterationsMin);
  const std::string_view nonce = challenge.substr(2, challenge.find(',') - 2);
  const std::string unproven = fmt::format("c=biws,r=x{}", nonce);
  const std::string text = fmt::format("{},{},{}", first_.substr(kBareFrom.size()), challenge, unproven);
  std::string proof = hmac_of(salted, "Client Key");
  const std::string signature = hmac_of(credential.stored_key, text);
  for (std::size_t i = 0; i < proof.size(); ++i) proof[i] = static_cast<char>(proof[i] ^ signature[i]);
  return unproven + ",p=" + to_base64(proof);
}

void AuthenticatingProducer::on_authenticated() {
  world_.trace.event(name_, "has authenticated");
  if (forges_) return world_.model.fail(name_ + ": authenticated with a nonce that the server did not send");
  if (standing_->locked_out) evaluate(dialled_at_, "authentication succeeded");
}

void AuthenticatingProducer::evaluate(Nanos asked_at, std::string_view what) {
  if (standing_->revoked_at == 0 || asked_at < standing_->revoked_at) return;
  world_.model.fail(fmt::format("{}: {}, although it began {} ms after the revocation was acknowledged",
                                name_, what, (asked_at - standing_->revoked_at) / kMillisecond));
}

// --- what he does -----------------------------------------------------------------------------------------

std::vector<std::int32_t> AuthenticatingProducer::possibly_led_here() const {
  std::vector<std::int32_t> partitions;
  for (std::size_t i = 0; i < led_here_.size(); ++i) {
    if (led_here_[i]) partitions.push_back(static_cast<std::int32_t>(i));
  }
  return partitions;
}

// Half of the requests wait for more data than the partitions have.
void AuthenticatingProducer::read() {
  std::vector<wire::FetchRequest::Partition> wanted;
  for (const std::int32_t partition : possibly_led_here()) {
    wanted.push_back({.partition = partition,
                      .fetch_offset = positions_[static_cast<std::size_t>(partition)],
                      .partition_max_bytes = kGuestBytes});
  }
  if (wanted.empty() || prng_.chance(1, 40)) {
    leaves_ = true;
    return;
  }
  const wire::FetchRequest::Topic topics[] = {{.topic = kTopic, .partitions = wanted}};
  wire::FetchRequest request;
  request.max_wait_ms = static_cast<std::int32_t>(prng_.between(0, kGuestWaitMs));
  request.min_bytes = prng_.chance(1, 2) ? 1 : kGuestBytes;
  request.max_bytes = 2 * kGuestBytes;
  request.topics = topics;
  call(request, kGuestFetch,
       [this, asked_at = loop_->now()](const ByteView* body) { on_read(asked_at, *body); });
}

void AuthenticatingProducer::on_read(Nanos asked_at, ByteView body) {
  const Reply<wire::FetchResponse> answer(body, kGuestFetch);
  if (!answer || answer->responses.size() != 1)
    return world_.model.fail(name_ + ": malformed Fetch response");
  for (const auto& result : answer->responses[0].partitions) {
    const auto at = static_cast<std::size_t>(result.partition_index);
    if (at >= positions_.size())
      return world_.model.fail(name_ + ": the response contains an unknown partition");
    if (result.error_code == ErrorCode::topic_authorization_failed) continue;
    led_here_[at] = result.error_code == ErrorCode::none;
    if (!led_here_[at]) continue;
    evaluate(asked_at, "a fetch succeeded");
    wire::BatchIterator batches(result.records.bytes);
    while (const auto batch = batches.next()) {
      if (standing_->revoked_at != 0 && batch->max_timestamp() > standing_->revoked_ms) {
        world_.model.fail(
            fmt::format("{}: received a record that was created {} ms after its permission was revoked",
                        name_, batch->max_timestamp() - standing_->revoked_ms));
      }
      positions_[at] = std::max(positions_[at], batch->next_offset());
    }
  }
}

// A node may lead only one of many partitions, so the choice is among those that have not been ruled out.
void AuthenticatingProducer::write() {
  const std::vector<std::int32_t> partitions = possibly_led_here();
  if (partitions.empty()) return read();
  const std::int32_t partition = partitions[prng_.below(partitions.size())];
  const Batch batch = make_batch(next_number_, {});
  asking_ = true;
  send_by(*link_, partition, batch.bytes,
          [this, partition, numbers = batch.numbers, asked_at = loop_->now()](const ByteView* body) {
            asking_ = false;
            next_ = loop_->now() + prng_.between(0, world_.scenario.think_max);
            leaves_ = leaves_ || body == nullptr;
            if (body != nullptr) on_written(asked_at, partition, numbers, *body);
          });
}

void AuthenticatingProducer::on_written(Nanos asked_at, std::int32_t partition,
                                        const std::vector<std::uint64_t>& numbers, ByteView body) {
  const auto result = outcome(body);
  if (!result) return;
  if (result->code == ErrorCode::none) {
    acknowledged_ += numbers.size();
    evaluate(asked_at, "a produce request succeeded");
    return report_acknowledged(partition, result->base_offset, numbers);
  }
  world_.trace.event(name_, "partition {}: {}", partition, wire::to_string(result->code));
  if (result->code != ErrorCode::topic_authorization_failed)
    led_here_[static_cast<std::size_t>(partition)] = false;
}

}  // namespace esc::escsim
