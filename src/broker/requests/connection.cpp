#include "connection.h"

#include <algorithm>
#include <cstring>

#include "../fetch/fetch_session.h"
#include "../produce/produce_stream.h"
#include "clients.h"
#include "esc/auth/acl.h"
#include "esc/auth/node_access.h"
#include "esc/base/host_port.h"
#include "esc/base/text.h"
#include "esc/catalog/user_change.h"
#include "esc/flight/core_recorder.h"
#include "esc/wire/api/copy_records.h"

namespace esc::broker {
namespace {

// The first pool buffer of a request that spans receive buffers.
constexpr std::size_t kPartialBytesFirst = 64 * 1024;
constexpr std::size_t kPartialBytesLeast = 1024;
// A Produce request larger than this, or than tuning.limits.request_bytes_max, is streamed. All other
// requests, except a node's CopyRecords, must fit in request_bytes_max.
constexpr std::uint32_t kWholeBytesMax = 1024 * 1024;
constexpr std::uint32_t kStreamedBytesMax = 256 * 1024 * 1024;
constexpr Nanos kLastWords = 100 * kMillisecond;  // time for the client to read the last response

// A protocol that is sent to this port by mistake. Its first bytes decode as a request size over 256 MiB.
struct Foreign {
  std::string_view reason;
  std::string_view fix;
};

const Foreign* foreign_protocol(std::uint32_t first_bytes) {
  static constexpr Foreign kTls{
      .reason = "the client uses TLS, but this listener is plaintext",
      .fix =
          "set security.protocol=PLAINTEXT in the client (SASL_PLAINTEXT with authentication), or connect it "
          "to a listener with tls = true (see kafka.listeners)"};
  static constexpr Foreign kHttp{.reason = "the client sent an HTTP request to a Kafka listener",
                                 .fix = "use the admin.listen address for metrics and health checks"};
  constexpr std::uint32_t kTlsHandshake = 0x1603;  // RFC 8446, 5.1: type, legacy version 3.x
  if (first_bytes >> 16 == kTlsHandshake) return &kTls;
  for (const std::string_view method : {"GET ", "HEAD", "POST", "PUT ", "DELE", "OPTI"}) {
    if (load_be<std::uint32_t>(as_bytes(method).data()) == first_bytes) return &kHttp;
  }
  return nullptr;
}

// An invalid request takes its turn like a SASL token.
const ApiRules& rules_of(const Request& request) {
  const bool has_key = !request.is_bare_token && request.frame.size() >= sizeof(std::int16_t);
  const wire::ApiInfo* const api =
      has_key ? wire::find_api(load_be<std::int16_t>(request.frame.data())) : nullptr;
  return api_rules(api != nullptr ? *api : wire::api_info(wire::ApiKey::sasl_authenticate));
}

}  // namespace

const ClientIdentity& Request::client() const {
  static const ClientIdentity kUnknown;
  return connection == nullptr ? kUnknown : connection->client();
}

Connection::Connection(Clients& clients, const ConnectionServices& services)
    : clients_(clients),
      services_(services),
      context_(services.context),
      request_manager_(services.request_manager) {
  memory_waiter_.context = this;
  memory_waiter_.retry = [](MemoryWaiter& waiter) {
    auto& self = *static_cast<Connection*>(waiter.context);
    self.retry();
    // Time spent waiting for memory does not count as a stall.
    if (!waiter.linked()) self.last_progress_ = self.context_.env().clock.now();
  };
  idle_timer_.context = this;
  idle_timer_.fire = [](io::Timer& timer) { static_cast<Connection*>(timer.context)->watch_idle(); };
  response_timer_.context = this;
  response_timer_.fire = [](io::Timer& timer) {
    auto& self = *static_cast<Connection*>(timer.context);
    // A request that a quota has delayed does not count as slow.
    self.requests_.for_each([](Request& request) { request.timeline.api = flight::Api::other; });
    self.throttled_until_ = self.context_.env().clock.now();
    self.send_responses();
  };
}

Connection::~Connection() {
  context_.env().clock.disarm(idle_timer_);
  context_.env().clock.disarm(response_timer_);
  if (memory_waiter_.linked()) memory_waiter_.unlink();
}

const AdditionalListener* Connection::additional_listener() const {
  const std::vector<AdditionalListener>& listeners = context_.options().more_listeners;
  const std::uint32_t id = listener_.value();
  return id == 0 || id > listeners.size() ? nullptr : &listeners[id - 1];
}

void Connection::reset(io::ConnectionId id, ListenerId listener) {
  id_ = id;
  listener_ = listener;
  closing_ = receive_paused_ = sending_ = streamed_ = discards_input_ = lingers_ = is_librdkafka = false;
  prefix_bytes_ = frame_bytes_ = lead_bytes_ = partial_used_ = request_count_ = responses_in_send_ = 0;
  request_bytes_ = waiting_count_ = 0;
  order_ = {};
  sending_bytes_ = 0;
  search_since = batch_rejected_at = end_at_ = held_until_ = throttled_until_ = 0;
  quotas.reset();
  labels_.reset();
  affinity_.reset();
  has_sent_request_ = may_show_certificate_ = moving_ = false;
}

void Connection::open(io::ConnectionId id, ListenerId listener, Nanos now) {
  reset(id, listener);
  const ListenerRules rules = context_.options().rules_of(listener);
  client_ = {.address = context_.env().net.peer_address(id), .administrator = rules.of_administrators};
  // Without an IP address, only ACLs with a wildcard host apply.
  client_.host = auth::canonical_host(host_of(client_.address)).value_or("");
  if (rules.of_administrators) client_.principal = kSocketPrincipal;
  login_ = {.missing = rules.requires_authentication && !rules.of_administrators};
  may_show_certificate_ = rules.takes_certificates;
  opened_at_ = last_progress_ = now;
  watch_idle();
}

// The timer is rearmed when it fires, not on each request. A client that waits for a response is not idle. A
// client that stops reading responses or leaves a request incomplete is idle.
void Connection::watch_idle() {
  const Nanos idle_max = context_.options().connection_idle;
  if (closing_) return;
  const Nanos now = context_.env().clock.now();
  if (end_at_ != 0) return now < end_at_ ? context_.env().clock.arm(idle_timer_, end_at_) : close();
  if (held_until_ != 0) {  // a throttled connection is not idle
    if (now < held_until_) return context_.env().clock.arm(idle_timer_, held_until_);
    held_until_ = 0;
    last_progress_ = throttled_until_ = now;
    retry();
    if (closing_ || held_until_ != 0) return;
  }
  if (idle_max < 0) return context_.env().clock.disarm(idle_timer_);
  const bool served = !requests_.empty() && !sending_ && stream_ == nullptr;
  const Nanos idle_at = (served ? now : last_progress_) + idle_max;
  if (idle_at > now) return context_.env().clock.arm(idle_timer_, idle_at);
  context_.metrics().connections_idle.add();
  close();
}

void Connection::on_received(ByteView bytes, io::ReceiveLoan loan) {
  last_progress_ = context_.env().clock.now();
  if (std::exchange(may_show_certificate_, false)) authenticate_by_certificate();
  if (closing_) {
    context_.env().net.release(loan);
    return;
  }
  request_manager_.retain_loan(loan);
  if (!stalled_.empty()) {
    stall(bytes, loan);
    return;
  }
  input_at_ = last_progress_ - context_.env().net.input_delay(id_);
  const ByteView rest = consume(bytes, loan);
  if (rest.empty() || closing_) {
    request_manager_.release_loan(loan);
  } else {
    stall(rest, loan);
  }
}

void Connection::note_first_request(std::string_view client_id) {
  has_sent_request_ = true;
  if (client_id == auth::kNodeClientId) return;
  labels_ = std::make_unique<ClientHistory::Labels>();
  labels_->client_id = cut(client_id, ClientHistory::kLabelBytesMax);
}

void Connection::note_software(std::string_view name, std::string_view version) {
  if (labels_ == nullptr || name.empty()) return;
  labels_->software_name = cut(name, ClientHistory::kLabelBytesMax);
  labels_->software_version = cut(version, ClientHistory::kLabelBytesMax);
}

void Connection::add_to(ClientHistory& history, bool is_open) const {
  if (labels_ == nullptr) return;
  history.add({.host = client_.host, .principal = client_.principal, .labels = *labels_},
              {.open = is_open ? 1U : 0U, .closed = is_open ? 0U : 1U, .last_active = last_progress_});
}

void Connection::authenticate_by_certificate() {
  const std::string subject = context_.env().net.peer_subject(id_);
  if (closing_ || subject.empty()) return;
  if (!services_.authenticator.knows_users()) {
    context_.log().log_limited(
        services_.authenticator.limiter(), obs::LogLevel::info, "login_put_off",
        {{"reason", "this node's list of users may be out of date"}, {"client", client_.address}});
    return close();  // the client reconnects
  }
  auto claim = services_.authenticator.examine_certificate(listener_, subject,
                                                           context_.env().net.peer_alternative_names(id_));
  if (claim) {
    context_.metrics().authentications_succeeded.add();
    admit(std::move(*claim));
    return context_.audit().note(client_, {.act = "login", .detail = "certificate"});
  }
  // The client may still authenticate by SASL. It is never served anonymously, because its user may be
  // locked.
  login_.missing = true;
  login_.certificate_problem = std::move(claim.error().message);
}

// A rejected certificate counts as a failed authentication only if the client never tried SASL.
void Connection::report_rejected_certificate() {
  const std::string_view cause = login_.certificate_problem;
  context_.metrics().authentication_failures.add();
  context_.log().log_limited(services_.authenticator.limiter(), obs::LogLevel::warn, "login_failed",
                             {{"cause", cause},
                              {"client", client_.address},
                              {"login_failures_total", context_.metrics().authentication_failures.value()}});
  context_.audit().note(client_, {.act = "login", .result = "refused", .detail = cause});
}

void Connection::pause_receive() {
  if (!std::exchange(receive_paused_, true)) context_.env().net.pause_receive(id_);
}

void Connection::stall(ByteView rest, io::ReceiveLoan loan) {
  pause_receive();
  if (stalled_.full()) {  // too much data arrived after the pause, so disconnect
    request_manager_.release_loan(loan);
    close();
    return;
  }
  stalled_.push_back({rest, loan});
}

// When memory is short, each connection has one request at a time, so a client that reads no responses holds
// little memory. Unauthenticated clients always have this limit.
bool Connection::may_start_request() const {
  return request_count_ == 0 ||
         (request_count_ < context_.options().connection_requests_max &&
          request_bytes_ < context_.options().connection_bytes_max &&
          !request_manager_.is_short_of_memory() && !login_.missing && !login_.bare_tokens);
}

ByteView Connection::consume(ByteView bytes, io::ReceiveLoan loan) {
  ESC_ASSERT(!in_consume_);
  in_consume_ = true;
  const Nanos delay = context_.env().clock.now() - std::max(input_at_, throttled_until_);
  // Handling a request can close the connection or stop its input.
  while (!bytes.empty() && !closing_ && !discards_input_) {
    if (frame_bytes_ == 0 && !begin_frame(bytes)) continue;  // closing, or the prefix is not complete
    frame_delay_ = std::max(frame_delay_, delay);
    if (stream_ == nullptr && partial_.empty() && !may_start_request()) break;
    if (streamed_) {
      if (stream_ == nullptr && !start_stream()) break;
      feed_stream(bytes);
      if (stream_ != nullptr) break;  // the stream needs more input or must wait
      continue;
    }
    if (partial_.empty() && lead_bytes_ == 0 && bytes.size() >= frame_bytes_) {
      const ByteView frame = bytes.first(frame_bytes_);
      bytes = bytes.subspan(frame_bytes_);
      start_request(frame, loan, {});
      continue;
    }
    if (partial_used_ == partial_.size() && !grow_partial(bytes.size())) {
      request_manager_.wait_for_memory(memory_waiter_);
      break;
    }
    const std::size_t step =
        std::min({bytes.size(), partial_.size() - partial_used_, std::size_t{frame_bytes_} - partial_used_});
    std::memcpy(partial_.data() + partial_used_, bytes.data(), step);
    partial_used_ += static_cast<std::uint32_t>(step);
    bytes = bytes.subspan(step);
    if (partial_used_ == frame_bytes_) {
      const ByteSpan assembled = partial_;
      partial_ = {};
      partial_used_ = 0;
      request_manager_.request_memory_queue().settle(memory_waiter_);
      start_request(ByteView(assembled).first(frame_bytes_), {}, assembled);
    }
  }
  in_consume_ = false;
  return discards_input_ ? ByteView() : bytes;
}

// Reads the size prefix and, for a large request, the API key that decides whether it is streamed. Returns
// false if more bytes are needed or the connection is closing.
bool Connection::begin_frame(ByteView& bytes) {
  if (login_.ends_at != 0 && context_.env().clock.now() >= login_.ends_at) login_.missing = true;
  std::uint32_t bytes_max = context_.options().request_bytes_max;
  const auto is_long = [this, whole_max = std::min(kWholeBytesMax, bytes_max)] {
    const auto size = load_be<std::uint32_t>(prefix_.data());
    return prefix_bytes_ >= wire::kSizePrefixBytes && size > whole_max && size <= kStreamedBytesMax;
  };
  while (prefix_bytes_ < (is_long() ? prefix_.size() : wire::kSizePrefixBytes)) {
    if (bytes.empty()) return false;
    prefix_[prefix_bytes_++] = bytes.front();
    bytes = bytes.subspan(1);
  }
  const auto is_long_request_of = [&](wire::ApiKey api) {
    return is_long() &&
           load_be<std::int16_t>(prefix_.data() + wire::kSizePrefixBytes) == std::to_underlying(api);
  };
  streamed_ = is_long_request_of(wire::ApiKey::produce);
  if (client_.is_node() &&
      (is_long_request_of(wire::ApiKey::copy_records) || is_long_request_of(wire::ApiKey::copy_access)))
    bytes_max = wire::kCopyRecordsBytesMax;
  const auto size = wire::frame_size(ByteView(prefix_).first(wire::kSizePrefixBytes),
                                     streamed_ ? kStreamedBytesMax : bytes_max,
                                     login_.bare_tokens ? 1 : wire::kRequestBytesMin);
  if (!size) {
    reject_frame(size.error());
    return false;
  }
  if ((login_.missing || login_.bare_tokens) && (streamed_ || *size > kUnauthenticatedBytesMax)) {
    reject_unauthenticated(*size);
    return false;
  }
  frame_bytes_ = *size;
  first_byte_at_ = input_at_;
  frame_delay_ = 0;
  lead_bytes_ = prefix_bytes_ - static_cast<std::uint32_t>(wire::kSizePrefixBytes);
  prefix_bytes_ = 0;
  return true;
}

void Connection::reject_frame(const wire::DecodeError& error) {
  context_.metrics().protocol_errors.add();
  const auto announced = load_be<std::int32_t>(prefix_.data());
  if (const Foreign* foreign = foreign_protocol(static_cast<std::uint32_t>(announced)); foreign != nullptr) {
    context_.log().log_limited(context_.client_limiter(), obs::LogLevel::warn, "client_closed",
                               {{"reason", foreign->reason},
                                {"client", client_.address},
                                {"fix", foreign->fix},
                                {"protocol_errors_total", context_.metrics().protocol_errors.value()}});
    return close_after_responses();
  }
  context_.limits().reject(Limit::request_bytes, "client " + client_.address);
  context_.log().log_limited(context_.client_limiter(), obs::LogLevel::warn, "client_closed",
                             {{"reason", error.reason},
                              {"client", client_.address},
                              {"announced_bytes", announced},
                              {"request_bytes_max", context_.options().request_bytes_max},
                              {"fix", "raise tuning.limits.request_bytes_max, or send smaller requests"},
                              {"protocol_errors_total", context_.metrics().protocol_errors.value()}});
  close_after_responses();
}

void Connection::reject_unauthenticated(std::uint32_t frame_bytes) {
  context_.metrics().protocol_errors.add();
  context_.log().log_limited(context_.client_limiter(), obs::LogLevel::warn, "client_closed",
                             {{"reason", login_.done == nullptr ? kLogInFirst : kLogInAgain},
                              {"client", client_.address},
                              {"announced_bytes", frame_bytes},
                              {"protocol_errors_total", context_.metrics().protocol_errors.value()}});
  close_after_responses();
}

// Allocates a small buffer first and then one for the whole request, which needs no further allocation. Small
// buffers leave room for the full-size ones, so that concurrent senders cannot deadlock.
bool Connection::grow_partial(std::size_t bytes_here) {
  const bool first = partial_.empty();
  const BufferPool& pool = request_manager_.request_pool();
  std::size_t wanted = frame_bytes_;
  if (first && pool.used() < pool.capacity() / 4) {
    wanted = std::min(wanted, kPartialBytesFirst);
  } else if (first && lead_bytes_ + bytes_here <= kPartialBytesLeast) {
    wanted = std::min(wanted, lead_bytes_ + bytes_here);  // only a few bytes have arrived
  }
  const ByteSpan larger = request_manager_.request_memory_queue().allocate(memory_waiter_, wanted);
  if (larger.empty()) return false;
  if (first) {
    std::memcpy(larger.data(), prefix_.data() + wire::kSizePrefixBytes, lead_bytes_);
    partial_used_ = lead_bytes_;
  } else {
    std::memcpy(larger.data(), partial_.data(), partial_used_);
    request_manager_.request_pool().free(partial_);
  }
  partial_ = larger;
  return true;
}

void Connection::drop_partial() {
  if (!partial_.empty()) request_manager_.request_pool().free(partial_);
  partial_ = {};
  partial_used_ = frame_bytes_ = lead_bytes_ = 0;
}

std::size_t Connection::held_bytes() const {
  if (sending_) return sending_bytes_;
  if (memory_waiter_.linked()) return 0;
  return partial_.size() + (stream_ == nullptr ? 0 : stream_->held_bytes());
}

Nanos Connection::last_progress(Nanos now) {
  if (!sending_) return last_progress_;
  const std::uint64_t acknowledged = context_.env().net.acknowledged_bytes(id_);
  if (std::exchange(acknowledged_bytes_, acknowledged) != acknowledged) last_progress_ = now;
  return last_progress_;
}

bool Connection::is_late() {
  return memory_waiter_.is_late() || (!requests_.empty() && requests_.front().memory_waiter.is_late());
}

// Closes the connection and returns null if the core has too many requests.
Request* Connection::add_request(std::uint32_t frame_bytes) {
  Request* const request = request_manager_.new_request();
  if (request == nullptr) {
    close();
    return nullptr;
  }
  request->connection = this;
  request->frame_bytes = frame_bytes;
  request->timeline.restart(first_byte_at_, frame_delay_, request->started);
  request->timeline.bytes = frame_bytes_;
  requests_.push_back(*request);
  ++request_count_;
  request_bytes_ += frame_bytes;
  return request;
}

void Connection::start_request(ByteView frame, io::ReceiveLoan loan, ByteSpan assembled) {
  Request* const request = add_request(frame_bytes_);
  frame_bytes_ = lead_bytes_ = 0;
  if (request == nullptr) {
    if (!assembled.empty()) request_manager_.request_pool().free(assembled);
    return;
  }
  if (assembled.empty() && request_manager_.has_lent_enough()) {
    assembled = request_manager_.request_pool().allocate(frame.size());
    if (!assembled.empty()) std::ranges::copy(frame, assembled.begin());
    if (!assembled.empty()) frame = ByteView(assembled).first(frame.size());
  }
  request->frame = frame;
  request->is_bare_token = login_.bare_tokens;
  request->assembled = assembled;
  if (assembled.empty()) {
    request->loan = loan;
    request_manager_.retain_loan(loan);
  }
  const ApiRules& api = rules_of(*request);
  if (waiting_count_ > 0 || !is_turn_of(api)) {
    ++waiting_count_;
    return;
  }
  take_turn(*request, api);
  request_manager_.dispatch(*request);
}

bool Connection::is_turn_of(const ApiRules& api) const {
  return order_.allows(api) || context_.options().injected_bug == InjectedBug::requests_overlap;
}

void Connection::take_turn(Request& request, const ApiRules& api) {
  request.started_as = &api;
  order_.start(api);
}

// The timeouts and the latency of a request count from its turn, as in Kafka.
void Connection::start_waiting() {
  while (waiting_count_ > 0 && !closing_) {
    Request& request = *requests_.find_if([](const Request& each) { return each.started_as == nullptr; });
    const ApiRules& api = rules_of(request);
    if (!is_turn_of(api)) return;
    --waiting_count_;
    request.started = context_.env().clock.now();
    request.timeline.restart(request.started, 0, request.started);
    request.timeline.bytes = request.frame_bytes;
    take_turn(request, api);
    request_manager_.dispatch(request);
  }
}

void Connection::response_ready(const Request& request) {
  order_.finish(*request.started_as, request.close_after);
  send_responses();
}

// Returns false if the connection must wait or is closing.
bool Connection::start_stream() {
  const ApiRules& api = api_rules(wire::api_info(wire::ApiKey::produce));
  if (waiting_count_ > 0 || !is_turn_of(api)) return false;
  // Earlier requests of this connection may be waiting to start, and must go first.
  if (request_count_ > 0 ? !request_manager_.may_begin() : request_manager_.is_in_debt()) {
    request_manager_.wait_for_memory(memory_waiter_);
    return false;
  }
  Request* const request = add_request(kWholeBytesMax);  // the nominal memory use of a stream
  if (request == nullptr) return false;
  take_turn(*request, api);
  context_.metrics().requests.add();
  stream_ = std::make_unique<ProduceStream>(services_.produce_path, *request, frame_bytes_).release();
  ByteView lead = ByteView(prefix_).subspan(wire::kSizePrefixBytes);
  feed_stream(lead);
  return true;
}

void Connection::feed_stream(ByteView& bytes) {
  const ProduceStream::Taken taken = stream_->take(bytes);
  if (taken == ProduceStream::Taken::part) return;
  if (taken == ProduceStream::Taken::broken) {
    discards_input_ = true;
    bytes = {};
  }
  stream_ = nullptr;
  frame_bytes_ = lead_bytes_ = 0;
  streamed_ = false;
}

void Connection::retry() {
  if (closing_ || in_consume_ || memory_waiter_.linked()) return;
  if (stalled_.empty() && stream_ != nullptr) {  // the stream may be able to finish without more input
    ByteView nothing;
    feed_stream(nothing);
  }
  while (!stalled_.empty() && !closing_) {
    Stalled& first = stalled_[0];
    const ByteView rest = consume(first.rest, first.loan);
    if (closing_) return;  // close() has released the stalled buffers
    if (!rest.empty()) {
      first.rest = rest;
      return;
    }
    request_manager_.release_loan(first.loan);
    stalled_.erase_at(0);
  }
  if (receive_paused_ && !closing_ && held_until_ == 0 && !pauses_for_move()) {
    receive_paused_ = false;
    context_.env().net.resume_receive(id_);
  }
}

void Connection::record_latency(Request& request) {
  const BrokerOptions& options = context_.options();
  if (request.timeline.api == flight::Api::other || options.recorder == nullptr) return;
  request.timeline.sent = context_.env().clock.now();
  options.recorder->record(request.timeline, options.latency_budget);
}

// Sends the completed responses at the front of the queue in one vectored write.
void Connection::send_responses() {
  if (sending_ || closing_ || response_timer_.armed()) return;
  FixedVector<struct iovec, kPiecesPerSend> pieces;
  bool stop = false;
  std::span<const struct iovec> alone;  // a response with too many pieces is sent separately
  responses_in_send_ = 0;
  sending_bytes_ = 0;
  requests_.for_each([&](Request& request) {
    stop = stop || !request.complete || responses_in_send_ == kResponsesPerSend ||
           (request.answer.pieces().size() > pieces.room() && !pieces.empty());
    if (stop) return;
    sending_bytes_ += request.answer.bytes();
    ++responses_in_send_;
    record_latency(request);
    stop = request.close_after;
    const std::span<const struct iovec> answer = request.answer.pieces();
    if (answer.size() > pieces.room()) {
      alone = answer;
      stop = true;
    } else {
      for (const struct iovec& piece : answer) pieces.push_back(piece);
    }
  });
  if (responses_in_send_ == 0) return;
  if (alone.empty()) alone = {pieces.begin(), pieces.size()};
  if (alone.empty()) {  // no response bytes (acks=0)
    on_sent();
    return;
  }
  if (moving_ && pauses_for_move()) pause_receive();  // before the client can send its next request
  sending_ = true;
  last_progress_ = context_.env().clock.now();  // until now the client has waited for the node
  context_.env().net.send(id_, alone);
}

void Connection::on_sent() {
  sending_ = false;
  last_progress_ = context_.env().clock.now();
  bool close_now = false;
  const bool may_reset = !lingers_ || sending_bytes_ == 0;  // a reset could discard the last response
  const std::uint64_t pending_bytes = request_bytes_;
  for (; responses_in_send_ > 0; --responses_in_send_) {
    Request& request = requests_.pop_front();
    --request_count_;
    request_bytes_ -= request.frame_bytes;
    close_now = close_now || request.close_after;
    if (request.reset_after && may_reset) context_.env().net.reset_on_close(id_);
    request_manager_.release(request);
  }
  if (close_now || (discards_input_ && end_at_ == 0 && requests_.empty())) {
    if (!lingers_ || close_now) return close();
    // A close with unread input resets the connection, and some clients drop a response that arrives together
    // with the end of TLS. So the connection discards its input for a moment.
    held_until_ = 0;
    end_after(kLastWords);
  }
  if (affinity_ != nullptr) {
    affinity_->count_exchange(pending_bytes - request_bytes_ + sending_bytes_);
    clients_.mover().consider(*this);
  }
  send_responses();
  start_first();
  start_waiting();
  retry();
}

// Returns true if on_sent() would only release one request, whose memory no other request needs.
bool Connection::on_sent_may_wait() {
  if (request_count_ != 1 || requests_.front().close_after || requests_.front().reset_after) return false;
  return !receive_paused_ && !discards_input_ && stream_ == nullptr && !context_.shutting_down() &&
         !request_manager_.is_under_pressure();
}

// Starts the oldest pending request if it was waiting to reach the front of the queue.
void Connection::start_first() {
  if (closing_ || requests_.empty()) return;
  Request& request = requests_.front();
  if (request.when_first == nullptr) return;
  const auto start = request.when_first;
  request.when_first = nullptr;
  start(*request.broker, request);
}

// Firing a timer can release completed requests, so the search restarts after each one.
void Connection::hurry(bool fetches_only) {
  while (!closing_) {
    io::Timer* parked = nullptr;
    requests_.for_each([&](Request& request) {
      if (parked != nullptr || request.complete || !request.timer.armed()) return;
      if (!fetches_only || request.header.api->key == wire::ApiKey::fetch) parked = &request.timer;
    });
    if (parked == nullptr) return;
    context_.env().clock.disarm(*parked);
    parked->fire(*parked);
  }
}

// Admin socket clients are administrators, but a user that a node impersonates does not inherit this.
bool Connection::is_administrator(const Claim& claim) const {
  return catalog::is_administrator(context_.options(), claim.user) ||
         (context_.options().rules_of(listener_).of_administrators && claim.user.name == claim.name);
}

void Connection::admit(Claim claim) {
  client_.principal = "User:" + claim.user.name;
  client_.groups = auth::group_principals(claim.user.groups);
  client_.administrator = is_administrator(claim);
  if (const std::string& host = claim.client_host; !host.empty()) {
    client_.host = host;
    client_.address = host.contains(':') ? "[" + host + "]:0" : host + ":0";  // the port is not known
  }
  login_ = {.ends_at = claim.ends_at, .done = std::make_unique<const Claim>(std::move(claim))};
  if (fetch_session != nullptr) fetch_session->invalidate();  // the client's permissions may differ
  quotas.reset();
}

void Connection::end_soon() {
  lingers_ = true;
  close_after_responses();
}

void Connection::close_after_responses() {
  discards_input_ = true;
  if (requests_.empty()) return close();
  hurry(true);
}

void Connection::end_after(Nanos wait) {
  discards_input_ = true;
  end_at_ = context_.env().clock.now() + wait;
  watch_idle();
}

void Connection::hold(Nanos until) {
  if (closing_ || discards_input_ || until <= held_until_ || context_.shutting_down()) return;
  held_until_ = until;
  pause_receive();
  watch_idle();
}

void Connection::delay_responses(Nanos until) {
  if (!closing_ && !context_.shutting_down()) context_.env().clock.arm(response_timer_, until);
}

bool Connection::let_go() {
  if (response_timer_.armed()) context_.env().clock.arm(response_timer_, context_.env().clock.now());
  if (held_until_ == 0) return false;
  held_until_ = context_.env().clock.now();
  watch_idle();
  return true;
}

void Connection::end() {
  login_.over = true;
  if (closing_ || discards_input_) return;
  discards_input_ = true;
  if (stream_ != nullptr) std::exchange(stream_, nullptr)->abandon();
  end_soon();
}

// Releases all buffers that hold unprocessed input.
void Connection::abandon_input() {
  if (closing_) return;
  closing_ = true;
  context_.env().clock.disarm(idle_timer_);
  context_.env().clock.disarm(response_timer_);
  if (!login_.certificate_problem.empty()) report_rejected_certificate();
  drop_partial();
  request_manager_.request_memory_queue().leave(memory_waiter_);
  for (const Stalled& stalled : stalled_) request_manager_.release_loan(stalled.loan);
  stalled_.clear();
}

void Connection::close() {
  if (closing_) return;
  abandon_input();
  context_.env().net.close(id_);
}

void Connection::on_closed(Errc) {
  abandon_input();
  // Requests still being worked on finish without a connection.
  while (!requests_.empty()) {
    Request& request = requests_.pop_front();
    request.connection = nullptr;
    if (request.complete || request.started_as == nullptr || request.when_first != nullptr ||
        request.memory_waiter.linked()) {
      request_manager_.release(request);
    } else if (request.timer.armed()) {  // end a delayed fetch now
      context_.env().clock.disarm(request.timer);
      request.timer.fire(request.timer);
    }
  }
  if (stream_ != nullptr) std::exchange(stream_, nullptr)->abandon();
  if (fetch_session != nullptr) services_.fetch_sessions.close(*fetch_session);
  clients_.forget(*this);
}

}  // namespace esc::broker
