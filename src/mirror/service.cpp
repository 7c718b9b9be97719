#include "esc/mirror/service.h"

#include <algorithm>

#include "esc/client/mirror_summary.h"
#include "progress_report.h"
#include "promoted_topics.h"
#include "rounds.h"

namespace esc::mirror {
namespace {

constexpr Nanos kDescribePauseMin = 20 * kMillisecond;
constexpr Nanos kDescribeInterval = 5 * kSecond;
constexpr Nanos kReportPauseMin = 5 * kMillisecond;
constexpr Nanos kReportInterval = kSecond;
constexpr Nanos kRequestLifetime = 15 * kSecond;

// The parts of one mirror. Each part uses the members above it.
struct RunningMirror {
  explicit RunningMirror(MirrorContext given) : context(std::move(given)) {}

  MirrorContext context;
  RoundHistory history{};
  std::int64_t controller_term = -1;
  std::optional<Copier> copier{};
  std::optional<Rounds> rounds{};
  std::optional<PromotedWatch> watch{};
};

}  // namespace

class Service::Impl {
 public:
  explicit Impl(Environment& environment) : environment_(environment) {
    tasks_.run(follow_catalog());
    tasks_.run(publish_reports());
  }

  void wake() { describe_again_.ring(); }
  void request_round(std::string_view name, std::int64_t ticket) {
    for (auto& [id, mirror] : mirrors_) {
      if (mirror.context.definition.name != name) continue;
      mirror.history.requested_ticket = std::max(mirror.history.requested_ticket, ticket);
      mirror.history.requested_until = environment_.now() + kRequestLifetime;
      if (mirror.rounds) mirror.rounds->request();
    }
  }

 private:
  // The pause grows with the duration of the work, so that a node with many partitions stays responsive.
  Task<void> pause_after(Nanos began, Nanos at_least) {
    return sleep_for(environment_, std::clamp(4 * (environment_.now() - began), at_least, kSecond));
  }

  Task<void> follow_catalog() {
    const wire::DescribeMirrorsRequest request{.include_partitions = true};
    std::optional<Nanos> interval;
    while (true) {
      co_await describe_again_.wait(interval);
      const Nanos began = environment_.now();
      const auto reply = co_await local_.ask<wire::DescribeMirrorsResponse>(Cluster::kThisNode, request);
      const bool has_reply = reply && reply->message.error_code == wire::ErrorCode::none;
      if (has_reply) update(reply->message);
      interval = has_reply ? kDescribeInterval : kSecond / 5;
      if (has_reply && mirrors_.empty()) interval.reset();
      co_await pause_after(began, kDescribePauseMin);
    }
  }

  Task<void> publish_reports() {
    while (true) {
      const std::optional<Nanos> interval = mirrors_.empty() ? std::nullopt : std::optional(kReportInterval);
      co_await report_again_.wait(interval);
      const Nanos began = environment_.now();
      environment_.publish(report());
      co_await pause_after(began, kReportPauseMin);
    }
  }

  [[nodiscard]] std::vector<std::byte> report() const {
    ProgressReport progress;
    for (const auto& [id, mirror] : mirrors_) {
      progress.add(mirror.context, mirror.copier ? &*mirror.copier : nullptr,
                   mirror.controller_term >= 0 ? &mirror.history : nullptr);
    }
    return progress.encode();
  }

  void update(const wire::DescribeMirrorsResponse& described) {
    std::erase_if(mirrors_, [&](const auto& running) {
      return std::ranges::none_of(described.mirrors,
                                  [&](const auto& each) { return each.definition.id == running.first; });
    });
    for (const auto& each : described.mirrors) {
      const MirrorContext context{environment_, describe_again_, report_again_};
      update(mirrors_.try_emplace(each.definition.id, context).first->second, each,
             described.controller_term);
    }
    report_again_.ring();
  }

  // A changed definition ends the current round, which may have read groups or topics that are now promoted.
  void update(RunningMirror& mirror, const wire::DescribeMirrorsResponse::Mirror& described,
              std::int64_t term) {
    catalog::Mirror definition = catalog::Mirror::of(described.definition);
    const auto source_of = [](const catalog::Mirror& each) {
      return std::tie(each.cluster_id, each.source, each.credentials);
    };
    if (definition != mirror.context.definition || term != mirror.controller_term) {
      mirror.rounds.reset();
      mirror.watch.reset();
    }
    // The connections of a mirror that was not started have not verified the cluster id.
    if (source_of(definition) != source_of(mirror.context.definition)) mirror.copier.reset();
    const bool runs = !definition.paused && !definition.promoted();
    mirror.context.definition = std::move(definition);
    mirror.context.state = client::mirror_state(described.definition);
    mirror.controller_term = term;
    mirror.history.complete_at = std::max(mirror.history.complete_at, described.complete_at_ms);
    if (term >= 0 && !mirror.watch &&
        std::ranges::count(described.topics, false, &wire::DescribeMirrorsResponse::Topic::follows) > 0)
      mirror.watch.emplace(mirror.context, mirror.history.written_topics);
    if (mirror.watch) mirror.watch->assign(described.topics);
    if (!runs) {
      mirror.history.access = {};
      mirror.copier.reset();
      mirror.context.source_error.clear();
      mirror.history.latest = {};
      return;
    }
    if (!mirror.copier) mirror.copier.emplace(mirror.context);
    mirror.copier->assign(described.topics);
    if (term >= 0 && !mirror.rounds)
      mirror.rounds.emplace(mirror.context, mirror.history, term, round_count_);
  }

  Environment& environment_;
  Alarm describe_again_{environment_};
  Alarm report_again_{environment_};
  MirrorContext own_context_{environment_, describe_again_, report_again_};
  Cluster local_{own_context_, Cluster::Side::local};
  std::uint32_t round_count_ = 0;
  std::map<std::int64_t, RunningMirror> mirrors_;  // by id
  async::Tasks tasks_;
};

Service::Service(Environment& environment) : impl_(std::make_unique<Impl>(environment)) {}
Service::~Service() = default;

void Service::wake() {
  impl_->wake();
}

void Service::request_round(std::string_view mirror, std::int64_t ticket) {
  impl_->request_round(mirror, ticket);
}

}  // namespace esc::mirror
