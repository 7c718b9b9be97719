#include "esc/mirror/thread.h"

#include <atomic>
#include <chrono>
#include <mutex>

#include "credentials.h"
#include "esc/async_client/token_fetcher.h"
#include "esc/base/wall_clock.h"
#include "esc/mirror/service.h"
#include "esc/ops/event_thread.h"
#include "esc/ops/timer.h"
#include "esc/wire/api/copy_records.h"

namespace esc::mirror {
namespace {

constexpr Nanos kConnectTimeout = 5 * kSecond;
constexpr std::string_view kClientId = "escd-mirror";

class SocketLink final : public Link {
 public:
  explicit SocketLink(std::unique_ptr<async_client::KafkaLink> link) : link_(std::move(link)) {
    link_->allow_requests_of(wire::kCopyRecordsBytesMax);
  }
  Task<Status> perform(async_client::KafkaCall& call, Nanos time_limit, std::int16_t newest) override {
    return link_->perform(call, time_limit, newest);
  }
  [[nodiscard]] bool usable() const override { return link_->usable(); }

 private:
  std::unique_ptr<async_client::KafkaLink> link_;
};

class MirrorThread final : public broker::MirrorHost, Environment {
 public:
  MirrorThread(ThreadOptions options, obs::LogSource log) : options_(std::move(options)), log_(log) {
    thread_.post(options_.prepare_thread);
  }
  ~MirrorThread() override { thread_.stop(); }

  void wake() override {
    if (is_woken_.exchange(true)) return;
    thread_.post([this] {
      is_woken_ = false;
      service().wake();
    });
  }
  std::int64_t request_round(std::string_view mirror) override {
    const std::int64_t ticket = ++tickets_;
    thread_.post([this, name = std::string(mirror), ticket] { service().request_round(name, ticket); });
    return ticket;
  }
  [[nodiscard]] std::shared_ptr<const std::vector<std::byte>> progress() const override {
    const std::scoped_lock lock(mutex_);
    return report_;
  }

 private:
  // A node without mirrors never derives the keys of a connector.
  Service& service() {
    if (!service_) {
      connector_.emplace(thread_.context(), options_.connector);
      service_.emplace(static_cast<Environment&>(*this));
    }
    return *service_;
  }

  [[nodiscard]] Nanos now() const override {
    return std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
  }
  [[nodiscard]] WallMs wall_ms() const override { return esc::wall_ms(); }
  void after(Nanos time, std::function<void()> then) override {
    const auto timer = std::make_shared<ops::Timer>(thread_.context());
    timer->wait(time, [timer, work = std::move(then)](bool) { work(); });
  }
  Task<Result<std::unique_ptr<Link>>> open_local(std::string address) override {
    if (address.empty()) address = connector_->own_address();
    const async_client::Caller node;
    auto link = co_await connector_->open(address, node, kConnectTimeout);
    if (!link) co_return std::unexpected(link.error());
    co_return std::make_unique<SocketLink>(std::move(*link));
  }
  Task<Result<std::unique_ptr<Link>>> open_source(catalog::Mirror mirror, std::string address) override {
    const Result<client::Access> access = credentials_.read(mirror);
    if (!access) co_return std::unexpected(access.error());
    auto link = std::make_unique<async_client::KafkaLink>(thread_.context(), address);
    const Status opened = co_await link->open_with(*access, tokens_, kClientId, kConnectTimeout);
    if (!opened) co_return std::unexpected(opened.error());
    co_return std::make_unique<SocketLink>(std::move(link));
  }
  void publish(std::vector<std::byte> report) override {
    auto shared = std::make_shared<const std::vector<std::byte>>(std::move(report));
    const std::scoped_lock lock(mutex_);
    report_.swap(shared);
  }
  void warn(std::string_view mirror, std::string_view problem) override {
    log_.log_limited(limiter_, obs::LogLevel::warn, "mirror_problem",
                     {{"mirror", mirror}, {"cause", problem}, {"fix", "run esctl mirror status"}});
  }

  const ThreadOptions options_;
  obs::LogSource log_;
  obs::LogLimiter limiter_;
  CredentialsCache credentials_{options_.credentials_directory};
  std::atomic<bool> is_woken_ = false;
  std::atomic<std::int64_t> tickets_ = 0;
  mutable std::mutex mutex_;  // guards only the pointer report_
  std::shared_ptr<const std::vector<std::byte>> report_;
  ops::EventThread thread_;  // outlives the members below, which use its event loop
  async_client::TokenFetcher tokens_{thread_};
  std::optional<async_client::Connector> connector_;
  std::optional<Service> service_;
};

}  // namespace

std::unique_ptr<broker::MirrorHost> start_thread(ThreadOptions options, obs::LogSource log) {
  return std::make_unique<MirrorThread>(std::move(options), log);
}

}  // namespace esc::mirror
