#include "esc/broker/request_manager.h"

#include <algorithm>

#include "../core/api_rules.h"
#include "connection.h"
#include "quotas.h"

namespace esc::broker {
namespace {

constexpr std::size_t kRequestsPerSlabMax = 1024;
constexpr std::size_t kPoolBytesPerRequest = 16 * 1024;  // a small pool needs no large slabs
constexpr std::size_t kRequestSlabsMax = 64;

// A bare SASL token is served as the body of a SaslAuthenticate request.
wire::Decoded<wire::Request> parse_header_of(const Request& request) {
  if (!request.is_bare_token) return wire::parse_request(request.frame);
  return wire::Request{.api = &wire::api_info(wire::ApiKey::sasl_authenticate),
                       .body = request.frame,
                       .version_supported = true};
}

}  // namespace

RequestManager::RequestManager(CoreContext& context, Quotas& quotas, Broker& broker, Handler serve)
    : context_(context),
      quotas_(quotas),
      broker_(broker),
      serve_(serve),
      request_pool_(context.options().request_pool_bytes),
      response_pool_(context.options().response_pool_bytes),
      request_memory_queue_(request_pool_, context.options().stall_timeout),
      response_memory_queue_(response_pool_, context.options().stall_timeout),
      loan_references_(context.options().receive_buffers + io::kShortReceiveBuffers, 0),
      last_iteration_(context.started_at()) {
  grow();
}

void RequestManager::grow() {
  if (slabs_.size() == kRequestSlabsMax) return;
  const auto wanted = static_cast<std::size_t>(context_.options().request_pool_bytes / kPoolBytesPerRequest);
  const std::size_t count = std::clamp<std::size_t>(wanted, 1, kRequestsPerSlabMax);
  slabs_.push_back(std::make_unique<Request[]>(count));
  free_.reserve(slabs_.size() * count);
  for (std::size_t i = 0; i < count; ++i) free_.push_back(&slabs_.back()[i]);
}

// --- request lifecycle ---------------------------------------------------------------------------------

Request* RequestManager::new_request() {
  if (free_.empty()) grow();
  if (free_.empty()) return nullptr;
  Request* request = free_.back();
  free_.pop_back();
  ++in_use_;
  request->broker = &broker_;
  request->memory.open(request_pool_);
  request->answer.open(response_pool_);
  request->started = context_.env().clock.now();
  return request;
}

void RequestManager::dispatch(Request& request) {
  context_.metrics().requests.add();
  // If the process was paused, this node may have lost leadership. Let the Raft groups find out first.
  const bool woken = context_.env().clock.now() - last_iteration_ >= kPause;
  if (may_begin() && !woken) return begin(request);
  if (!woken) context_.metrics().memory_stalls.add();
  request.memory_waiter.context = &request;
  beginning_.push_back(request.memory_waiter);
}

void RequestManager::begin(Request& request) {
  auto header = parse_header_of(request);
  if (!header) {
    protocol_error(request, header.error().reason);
    return;
  }
  request.header = *header;
  if (!context_.cluster().catalog().quotas().empty()) [[unlikely]]
    return serve_measured(request);
  serve_(*request.broker, request);
}

// Serves the request and charges the time to the client's quota. The handler may free the request, but the
// Connection pointer stays valid because connections are pooled.
void RequestManager::serve_measured(Request& request) {
  Connection* const client = request.connection;
  if (client != nullptr) quotas_.recognize(*client, request.header.client_id.value_or(""));
  const io::Clock& clock = context_.env().clock;
  const Nanos begun = clock.exact();
  serve_(*request.broker, request);
  const double seconds = static_cast<double>(clock.exact() - begun) / static_cast<double>(kSecond);
  quotas_.use(client, catalog::QuotaKind::request_time, 100 * seconds);
}

std::int32_t RequestManager::hold_up(Request& request) {
  return quotas_.hold_up(request.connection, api_rules(request.header).quota);
}

std::uint32_t RequestManager::begin_waiting() {
  std::uint32_t work = 0;
  while (!beginning_.empty() && !is_in_debt()) {
    begin(*static_cast<Request*>(beginning_.pop_front().context));
    ++work;
  }
  return work;
}

void RequestManager::complete(Request& request) {
  ESC_ASSERT(!request.complete);
  request.complete = true;
  request.timeline.completed = context_.env().clock.now();
  context_.env().clock.disarm(request.timer);
  if (request.connection == nullptr) {
    if (request.pass_back != nullptr) request.pass_back(*request.broker, request);
    release(request);
  } else {
    request.connection->response_ready(request);
  }
}

void RequestManager::protocol_error(Request& request, std::string_view what) {
  context_.metrics().protocol_errors.add();
  const wire::ApiInfo* api = request.header.api;
  std::string name(api == nullptr ? "unknown" : api->name);
  if (const auto head = wire::parse_head(request.frame); api == nullptr && head) {
    name = "key " + std::to_string(head->key);
    request.header.version = head->version;
    request.header.client_id = head->client_id;
  }
  context_.log().log_limited(context_.client_limiter(), obs::LogLevel::warn, "client_closed",
                             {{"reason", what},
                              {"client", request.client().address},
                              {"api", std::string_view(name)},
                              {"version", request.header.version},
                              {"client_id", request.header.client_id.value_or("")},
                              {"request_bytes", request.frame_bytes},
                              {"protocol_errors_total", context_.metrics().protocol_errors.value()}});
  request.respond = false;
  request.close_after = true;
  request.answer.release();
  complete(request);
}

void RequestManager::release(Request& request) {
  ESC_ASSERT(!request.linked());
  context_.env().clock.disarm(request.timer);
  release_frame(request);
  response_memory_queue_.leave(request.memory_waiter);
  request.memory.release();
  request.answer.release();
  if (!request.data.empty()) free_records(request);
  request.header = {};
  request.started_as = nullptr;
  request.connection = nullptr;
  request.complete = request.close_after = request.reset_after = request.is_bare_token = false;
  request.pass_back = nullptr;
  request.respond = true;
  request.state = nullptr;
  request.pending_leader_hints = nullptr;
  request.when_first = nullptr;
  --in_use_;
  free_.push_back(&request);
}

// --- request and response memory -----------------------------------------------------------------------

bool RequestManager::detach_frame(Request& request) {
  if (!request.loan.valid()) return true;
  const ByteSpan copy = request_pool_.allocate(request.frame.size());
  if (copy.empty()) {
    protocol_error(request, "no memory for a request that may have to wait");
    return false;
  }
  std::copy(request.frame.begin(), request.frame.end(), copy.begin());
  release_loan(request.loan);
  request.loan = {};
  request.assembled = copy;
  request.frame = ByteView(copy).first(request.frame.size());
  const auto header = parse_header_of(request);
  ESC_ASSERT_MSG(header.has_value(), "the header was parsed before");
  request.header = *header;
  return true;
}

void RequestManager::release_frame(Request& request) {
  if (request.loan.valid()) release_loan(request.loan);
  request.loan = {};
  if (!request.assembled.empty()) request_pool_.free(request.assembled);
  request.assembled = {};
  request.frame = {};
  request.header.client_id.reset();
  request.header.body = {};
}

void RequestManager::retain_loan(io::ReceiveLoan loan) {
  if (++loan_references_[loan.buffer] == 1) ++loans_;
}

void RequestManager::release_loan(io::ReceiveLoan loan) {
  ESC_ASSERT(loan_references_[loan.buffer] > 0);
  if (--loan_references_[loan.buffer] > 0) return;
  --loans_;
  context_.env().net.release(loan);
}

ByteSpan RequestManager::allocate_records(Request& request, std::size_t bytes) {
  // The kernel buffers some responses even if the client reads none, so such a client gets a low priority.
  if (response_pool_.used() > response_pool_.capacity() / 2 && request.connection != nullptr)
    request.memory_waiter.behind = request.memory_waiter.behind || request.connection->is_behind();
  const ByteSpan block = response_memory_queue_.allocate(request.memory_waiter, bytes);
  if (!block.empty()) request.data.push_back(block);
  return block;
}

void RequestManager::free_records(Request& request) {
  for (const ByteSpan buffer : request.data) response_pool_.free(buffer);
  request.data.clear();
  response_memory_queue_.settle(request.memory_waiter);
}

void RequestManager::free_records_for_retry(Request& request) {
  response_memory_queue_.settle_for_retry(request.memory_waiter);
  free_records(request);
}

// --- waiting for memory --------------------------------------------------------------------------------

void RequestManager::wait_for_memory(MemoryWaiter& waiter) {
  context_.metrics().memory_stalls.add();
  request_memory_queue_.join(waiter, context_.env().clock.now());
}

void RequestManager::wait_for_response_memory(Request& request, Handler retry) {
  context_.metrics().memory_stalls.add();
  request.when_memory = retry;
  request.memory_waiter.context = &request;
  request.memory_waiter.retry = [](MemoryWaiter& waiter) {
    auto& waiting = *static_cast<Request*>(waiter.context);
    waiting.when_memory(*waiting.broker, waiting);
  };
  response_memory_queue_.join(request.memory_waiter, context_.env().clock.now());
}

bool RequestManager::is_under_pressure() const {
  const bool all_lent = loans_ >= context_.options().receive_buffers;
  return !request_memory_queue_.empty() || !response_memory_queue_.empty() || !beginning_.empty() || all_lent;
}

std::uint32_t RequestManager::do_work(Nanos now) {
  // Serve waiters before starting new requests, or a stream of small requests could starve them.
  std::uint32_t work = request_memory_queue_.serve(now);
  work += response_memory_queue_.serve(now);
  return work + begin_waiting();
}

}  // namespace esc::broker
