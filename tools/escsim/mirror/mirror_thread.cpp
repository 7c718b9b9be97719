#include "mirror_thread.h"

#include <algorithm>
#include <map>
#include <utility>

#include "esc/auth/credential.h"
#include "esc/base/host_port.h"
#include "esc/client/inbox.h"
#include "esc/mirror/service.h"
#include "esc/wire/api/mirror_progress.h"
#include "esc/wire/api/sasl_authenticate.h"
#include "esc/wire/api/sasl_handshake.h"

namespace esc::escsim {
namespace {

using async::Task;
using OpenedLink = esc::Result<std::unique_ptr<mirror::Link>>;

constexpr std::string_view kMirrorUser = "__node-mirror";
constexpr std::string_view kMirrorPassword = "password";
constexpr Nanos kMirrorConnectTimeout = 5 * kSecond;
constexpr Nanos kMirrorIdleMax = 10 * kSecond;
constexpr std::size_t kMirrorRequestBytesMax = 4 * kMiB;

// A TCP connection with one request at a time. It must outlive the event loop's call of on_closed().
class MirrorConnection final : public io::ConnectionHandler {
 public:
  MirrorConnection(mirror::Environment& environment, io::Loop& loop, std::string_view address)
      : environment_(environment), loop_(loop) {
    const HostPort target = split_host_port(address).value();
    const auto id = loop.connect(target.host, target.port, *this);
    ESC_ASSERT(id.has_value());
    id_ = *id;
  }

  [[nodiscard]] bool is_open() const { return !is_closing_; }
  [[nodiscard]] bool is_closed() const { return is_closed_; }
  void close() {
    if (!std::exchange(is_closing_, true)) loop_.close(id_);
  }

  [[nodiscard]] Task<Status> establish() {
    const Nanos deadline = environment_.now() + kMirrorConnectTimeout;
    Status status;
    while (status && !is_connected_) status = co_await next_event(deadline);
    co_return status;
  }

  [[nodiscard]] Task<Status> perform(async_client::KafkaCall& call, ByteSpan buffer, Nanos time_limit,
                                     std::int16_t newest) {
    if (is_closing_) co_return fail(Errc::closed, "the connection is closed");
    const std::int16_t version = std::min(wire::api_info(call.api()).max, newest);
    const ByteView encoded = call.encode(tracker_, buffer, version);
    ESC_ASSERT(!encoded.empty());
    request_.assign(encoded.begin(), encoded.end());
    is_sending_ = true;
    const struct iovec piece{request_.data(), request_.size()};
    loop_.send(id_, std::span(&piece, 1));
    const Nanos deadline = environment_.now() + time_limit;
    std::optional<ByteView> message;
    while (!message) {
      const Status status = co_await next_event(deadline);
      if (!status) co_return status;
      if (!is_sending_) message = inbox_.next();
    }
    const auto body = tracker_.take(*message);
    const bool is_valid = body && call.decode(*body, version);
    ESC_ASSERT_MSG(is_valid, "the mirror has received a malformed response");
    co_return Status();
  }

  void on_connected() override {
    is_connected_ = true;
    notify();
  }
  void on_sent() override {
    is_sending_ = false;
    notify();
  }
  void on_received(ByteView bytes, io::ReceiveLoan loan) override {
    inbox_.append(bytes);
    loop_.release(loan);
    notify();
  }
  void on_closed(Errc) override {
    is_closing_ = is_closed_ = true;
    notify();
  }

 private:
  void notify() {
    if (resume_) environment_.after(0, std::exchange(resume_, nullptr));
  }
  [[nodiscard]] Task<Status> next_event(Nanos deadline) {
    if (is_closing_) co_return fail(Errc::closed, "the connection is closed");
    if (environment_.now() >= deadline) co_return fail(Errc::timeout, "the node does not respond");
    (void)co_await async::ended<bool>([&](auto done) {
      resume_ = [done] { done(true); };
      environment_.after(deadline - environment_.now(), resume_);
    });
    co_return Status();
  }

  mirror::Environment& environment_;
  io::Loop& loop_;
  io::ConnectionId id_;
  bool is_connected_ = false;
  bool is_sending_ = false;
  bool is_closing_ = false;
  bool is_closed_ = false;
  client::RequestTracker tracker_{"escd-mirror"};
  client::Inbox inbox_;
  std::vector<std::byte> request_;
  std::function<void()> resume_;
};

class SimulatedMirrorLink final : public mirror::Link {
 public:
  SimulatedMirrorLink(std::shared_ptr<MirrorConnection> connection, ByteSpan buffer)
      : connection_(std::move(connection)), buffer_(buffer) {}
  ~SimulatedMirrorLink() override { connection_->close(); }

  Task<Status> perform(async_client::KafkaCall& call, Nanos time_limit, std::int16_t newest) override {
    return connection_->perform(call, buffer_, time_limit, newest);
  }
  [[nodiscard]] bool usable() const override { return connection_->is_open(); }

 private:
  std::shared_ptr<MirrorConnection> connection_;
  ByteSpan buffer_;
};

// Uses PLAIN, because the key derivation of SCRAM would take most of a seed's CPU time.
Task<Status> authenticate_as_node(mirror::Link& link) {
  const wire::SaslHandshakeRequest handshake{.mechanism = "PLAIN"};
  async_client::TypedKafkaCall<wire::SaslHandshakeRequest, wire::SaslHandshakeResponse> first(handshake);
  Status status = co_await link.perform(first, kMirrorConnectTimeout, INT16_MAX);
  const std::string message = fmt::format("{0}{1}{0}{2}", '\0', kMirrorUser, kMirrorPassword);
  const wire::SaslAuthenticateRequest request{.auth_bytes = as_bytes(message)};
  async_client::TypedKafkaCall<wire::SaslAuthenticateRequest, wire::SaslAuthenticateResponse> second(request);
  if (status) status = co_await link.perform(second, kMirrorConnectTimeout, INT16_MAX);
  ESC_ASSERT(!status || second.reply->error_code == wire::ErrorCode::none);
  co_return status;
}

}  // namespace

class MirrorThread::Process final : public mirror::Environment {
 public:
  Process(const MirrorThread& thread, const Prng& prng)
      : world_(thread.target_),
        node_(thread.node_),
        files_(prng.fork(1)),
        local_(world_.clock, world_.network, files_, host_clock_, prng.fork(2), {.host = node_}),
        remote_(world_.clock, thread.source_network_, files_, host_clock_, prng.fork(3),
                {.host = number_at_source(node_)}) {
    local_.set_run([this] { run(); });
    remote_.set_run([this] { remote_.poll(now() + kMirrorIdleMax); });
    service_.emplace(*this);
  }
  ~Process() override {
    local_.crash(sim::CrashKind::process);
    remote_.crash(sim::CrashKind::process);
    service_.reset();
  }

  [[nodiscard]] mirror::Service& service() { return *service_; }
  [[nodiscard]] std::shared_ptr<const std::vector<std::byte>> report() const { return report_; }
  void pause(bool paused) {
    local_.pause(paused);
    remote_.pause(paused);
  }

  [[nodiscard]] Nanos now() const override { return world_.clock.now(); }
  [[nodiscard]] WallMs wall_ms() const override { return local_.wall_ms(); }
  void after(Nanos time, std::function<void()> then) override {
    timers_.emplace(now() + time, std::move(then));
    if (!is_running_) local_.wake();
  }
  Task<OpenedLink> open_local(std::string address) override {
    if (address.empty()) address = fmt::format("{}:{}", sim::address_of(node_), kKafkaPort);
    return open(local_, std::move(address));
  }
  Task<OpenedLink> open_source(catalog::Mirror, std::string address) override {
    return open(remote_, std::move(address));
  }
  void publish(std::vector<std::byte> report) override {
    if (world_.trace.printing()) print_problems(report);
    report_ = std::make_shared<const std::vector<std::byte>>(std::move(report));
  }
  void warn(std::string_view, std::string_view problem) override { world_.trace.event(name_, "{}", problem); }
  [[nodiscard]] BugInjection<mirror::InjectedBug> injected_bug() const override {
    return world_.injected_bug == nullptr ? mirror::InjectedBug::none : world_.injected_bug->mirror_bug;
  }

 private:
  // A timer that one iteration adds runs in a later one, so virtual time passes even in a busy loop.
  void run() {
    is_running_ = true;
    const std::size_t timers = timers_.size();
    world_.trace.fold(number_at_source(node_), local_.deliver(), timers);
    for (auto due = std::distance(timers_.begin(), timers_.upper_bound(now())); due > 0; --due)
      timers_.extract(timers_.begin()).mapped()();
    std::erase_if(connections_, [](const auto& connection) { return connection->is_closed(); });
    is_running_ = false;
    local_.poll(timers_.empty() ? now() + kMirrorIdleMax : timers_.begin()->first);
  }

  void print_problems(ByteView report) {
    const client::Reply<wire::MirrorProgressResponse> progress(report, 0);
    std::string text;
    for (const auto& each : progress->mirrors) {
      text += each.round.held_by;
      for (const auto& problem : each.problems)
        text += fmt::format(" [{}: {}]", problem.topic, problem.message);
    }
    if (text != std::exchange(printed_, text)) world_.trace.note(name_, "reports: {}", text);
  }

  Task<OpenedLink> open(sim::SimLoop& loop, std::string address) {
    const auto connection = std::make_shared<MirrorConnection>(*this, loop, address);
    connections_.push_back(connection);
    std::unique_ptr<mirror::Link> link =
        std::make_unique<SimulatedMirrorLink>(connection, ByteSpan(buffer_.get(), kMirrorRequestBytesMax));
    Status status = co_await connection->establish();
    if (status && &loop == &local_) status = co_await authenticate_as_node(*link);
    if (!status) co_return std::unexpected(status.error());
    co_return std::move(link);
  }

  World& world_;
  const std::uint32_t node_;
  const std::string name_ = fmt::format("mirror{}", node_);
  std::string printed_;
  sim::HostClock host_clock_;
  sim::FileSystem files_;
  sim::SimLoop local_;   // runs the service
  sim::SimLoop remote_;  // only delivers the events of the connections to the source
  bool is_running_ = false;
  std::multimap<Nanos, std::function<void()>> timers_;
  std::unique_ptr<std::byte[]> buffer_ = std::make_unique_for_overwrite<std::byte[]>(kMirrorRequestBytesMax);
  std::vector<std::shared_ptr<MirrorConnection>> connections_;
  std::shared_ptr<const std::vector<std::byte>> report_;
  std::optional<mirror::Service> service_;
};

MirrorThread::MirrorThread(World& target, sim::Network& source_network, std::uint32_t node, Prng prng)
    : target_(target), source_network_(source_network), node_(node), prng_(prng) {}

MirrorThread::~MirrorThread() = default;

void MirrorThread::configure(broker::BrokerOptions& options) {
  options.mirrors = this;
  options.listener_rules.front().is_private = true;
  options.node_users = {{.name = std::string(kMirrorUser),
                         .administrator = true,
                         .credentials = {auth::derive(auth::Hash::sha_256, kMirrorPassword, "salt", 1)}}};
}

void MirrorThread::follow(const Host& host, ProcessEvent event) {
  switch (event) {
    case ProcessEvent::started:
      source_network_.boot(number_at_source(node_));
      process_ = std::make_unique<Process>(*this, prng_.fork(host.boots()));
      return;
    case ProcessEvent::paused_or_resumed: return process_->pause(host.paused());
    case ProcessEvent::ended:
      source_network_.kill(number_at_source(node_), !host.powered());
      return process_.reset();
  }
}

void MirrorThread::wake() {
  if (process_ != nullptr) process_->after(0, [this] { process_->service().wake(); });
}

std::int64_t MirrorThread::request_round(std::string_view mirror) {
  const std::int64_t ticket = ++tickets_;
  if (process_ != nullptr)
    process_->after(
        0, [this, name = std::string(mirror), ticket] { process_->service().request_round(name, ticket); });
  return ticket;
}

std::shared_ptr<const std::vector<std::byte>> MirrorThread::progress() const {
  return process_ == nullptr ? nullptr : process_->report();
}

}  // namespace esc::escsim
