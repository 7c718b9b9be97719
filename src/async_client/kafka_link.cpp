#include "esc/async_client/kafka_link.h"

#include <utility>

#include "esc/auth/node_access.h"
#include "esc/base/random_bytes.h"
#include "esc/base/text.h"
#include "esc/wire/api/sasl_authenticate.h"
#include "esc/wire/api/sasl_handshake.h"

namespace esc::async_client {
namespace {

using Transferred = Result<std::size_t>;

}  // namespace

KafkaLink::KafkaLink(boost::asio::io_context& context, std::string address, const std::string& route)
    : address_(std::move(address)),
      socket_(context, route.empty() ? address_ : route),
      request_tracker_(auth::kNodeClientId) {}

Task<Status> KafkaLink::connect(Nanos time_limit) {
  if (!address_.contains(':'))
    co_return fail(Errc::invalid_argument, address_ + " is not a valid address (HOST:PORT)");
  const auto connected =
      co_await async::ended<Transferred>([&](auto done) { socket_.connect(time_limit, done); });
  if (!connected) co_return std::unexpected(connected.error());
  usable_ = true;
  co_return Status{};
}

Task<Status> KafkaLink::start_tls(ops::NodeKey key, Nanos time_limit) {
  key_ = key;
  const auto started =
      co_await async::ended<Transferred>([&](auto done) { socket_.start_tls(key, time_limit, done); });
  if (!started) co_return std::unexpected(started.error());
  co_return Status{};
}

Task<Status> KafkaLink::open(Nanos time_limit, std::optional<ops::NodeKey> key) {
  Status status = co_await connect(time_limit);
  if (!status) co_return status;
  if (key) status = co_await start_tls(*key, time_limit);
  if (status) status = co_await fetch_api_versions(time_limit);
  if (!status && status.error().code == Errc::closed) status.error().code = kOtherProtocol;
  usable_ = status.has_value();
  co_return status;
}

Task<Status> KafkaLink::fetch_api_versions(Nanos time_limit) {
  // Every broker supports version 0, and its response has all the fields that are needed.
  const wire::ApiVersionsRequest request;
  const ByteView message = request_tracker_.ask(ByteSpan(request_.get(), kRequestBytesMax), request, 0);
  const Result<ByteView> body = co_await exchange(message, time_limit);
  if (!body) co_return std::unexpected(body.error());
  versions_ = client::Reply<wire::ApiVersionsResponse>(*body, 0);
  if (!versions_) co_return fail(Errc::corruption, address_ + " does not use the Kafka protocol");
  co_return Status{};
}

// A release without SASL lacks the handshake or rejects the mechanism. Both count as success, because such a
// node requires no authentication.
Task<Status> KafkaLink::authenticate_sasl(Nanos time_limit, const KafkaCredentials& login) {
  is_authenticated_ = false;
  const wire::SaslHandshakeRequest requested{.mechanism = auth::mechanism_name(login.hash)};
  const auto offer = co_await call<wire::SaslHandshakeResponse>(requested, time_limit);
  if (!offer && offer.error().code == Errc::unsupported) co_return Status{};
  if (!offer) co_return std::unexpected(offer.error());
  if (offer->message.error_code != wire::ErrorCode::none) co_return Status{};
  auth::ScramClient scram(login.hash, login.user, login.password, in_hex(random_bytes(auth::kNonceBytes)),
                          login.acts_for, login.extensions);
  const Result<std::string> challenge = co_await say(scram.first(), time_limit);
  if (!challenge) co_return std::unexpected(challenge.error());
  const Result<std::string> proof = scram.respond(*challenge);
  if (!proof) co_return fail(proof.error().code, address_ + ": " + proof.error().message);
  const Result<std::string> last = co_await say(*proof, time_limit);
  if (!last) co_return std::unexpected(last.error());
  const Status known = scram.verify(*last);
  if (!known) co_return fail(known.error().code, address_ + ": " + known.error().message);
  is_authenticated_ = true;
  co_return Status{};
}

Task<Result<std::string>> KafkaLink::say(std::string word, Nanos time_limit) {
  const wire::SaslAuthenticateRequest request{.auth_bytes = as_bytes(word)};
  const auto reply = co_await call<wire::SaslAuthenticateResponse>(request, time_limit);
  if (!reply) co_return std::unexpected(reply.error());
  if (reply->message.error_code != wire::ErrorCode::none) {
    co_return fail(kLoginRejected, shown(reply->message.error_message.value_or("no reason given")));
  }
  co_return std::string(as_text(reply->message.auth_bytes));
}

Task<Status> KafkaLink::perform(KafkaCall& call, Nanos time_limit, std::int16_t newest) {
  const auto version = client::pick_version(versions_.message, call.api(), newest);
  if (!version) co_return fail(Errc::unsupported, address_ + " does not support the required API version");
  const ByteView request =
      call.encode(request_tracker_, ByteSpan(request_.get(), kRequestBytesMax), *version);
  const Result<ByteView> body = co_await exchange(request, time_limit);
  if (!body) co_return std::unexpected(body.error());
  if (!call.decode(*body, *version))
    co_return fail(Errc::corruption, address_ + " sent a malformed response");
  co_return Status{};
}

Task<Result<ByteView>> KafkaLink::exchange(ByteView request, Nanos time_limit) {
  if (request.empty()) co_return fail(Errc::too_large, "the request is too large");
  if (!std::exchange(usable_, false)) co_return fail(Errc::closed, address_ + ": an earlier request failed");
  socket_.expire_after(time_limit);
  while (!request.empty()) {
    const auto sent =
        co_await async::ended<Transferred>([&](auto done) { socket_.write_some(request, done); });
    if (!sent) co_return std::unexpected(sent.error());
    request = request.subspan(*sent);
  }
  while (true) {
    if (const auto message = inbox_.next()) {
      const auto body = request_tracker_.take(*message);
      if (!body)
        co_return fail(Errc::corruption, address_ + " sent a response that does not match the request");
      usable_ = true;
      co_return *body;
    }
    if (inbox_.broken() != nullptr)
      co_return fail(Errc::corruption, address_ + " does not use the Kafka protocol");
    const auto read =
        co_await async::ended<Transferred>([&](auto done) { socket_.read_some(inbox_.room(), done); });
    if (!read) co_return std::unexpected(read.error());
    inbox_.filled(*read);
  }
}

bool KafkaLink::usable() const {
  return usable_ && socket_.idle();
}

}  // namespace esc::async_client
