#include "esc/mirror/service.h"

#include <algorithm>

#include "progress_report.h"
#include "rounds.h"

namespace esc::mirror {
namespace {

constexpr Nanos kDescribePauseMin = 20 * kMillisecond;
constexpr Nanos kDescribeInterval = 5 * kSecond;
constexpr Nanos kReportPauseMin = 5 * kMillisecond;
constexpr Nanos kReportInterval = kSecond;
constexpr Nanos kRequestLifetime = 15 * kSecond;

NameFilter filter_of(wire::Array<wire::String> included, wire::Array<wire::String> excluded) {
  return {{included.begin(), included.end()}, {excluded.begin(), excluded.end()}};
}

catalog::Mirror mirror_of(const wire::MirrorDefinition& given) {
  return {.name = std::string(given.name),
          .id = Index(static_cast<std::uint64_t>(given.id)),
          .source = std::string(given.source),
          .credentials = std::string(given.credentials),
          .cluster_id = std::string(given.cluster_id),
          .topics = filter_of(given.topics, given.excluded_topics),
          .groups = filter_of(given.groups, given.excluded_groups),
          .bytes_per_second = given.bytes_per_second,
          .delete_delay_ms = given.delete_delay_ms,
          .paused = given.paused};
}

bool is_promoted(const catalog::Mirror& mirror) {
  return std::ranges::count(mirror.topics.excluded, "*") > 0 &&
         std::ranges::count(mirror.groups.excluded, "*") > 0;
}

// The parts of one mirror. Each part uses the members above it.
struct RunningMirror {
  explicit RunningMirror(MirrorContext given) : context(std::move(given)) {}

  MirrorContext context;
  RoundHistory history{};
  std::int64_t controller_term = -1;
  std::optional<Copier> copier{};
  std::optional<Rounds> rounds{};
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
  // The pause grows with the duration of the request, so that a node with many partitions stays responsive.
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
      const Nanos pause = std::clamp(4 * (environment_.now() - began), kDescribePauseMin, kSecond);
      co_await sleep_for(environment_, pause);
    }
  }

  Task<void> publish_reports() {
    while (true) {
      const std::optional<Nanos> interval = mirrors_.empty() ? std::nullopt : std::optional(kReportInterval);
      co_await report_again_.wait(interval);
      environment_.publish(report());
      co_await sleep_for(environment_, kReportPauseMin);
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
    catalog::Mirror definition = mirror_of(described.definition);
    if (definition != mirror.context.definition || term != mirror.controller_term) mirror.rounds.reset();
    // The connections of a mirror that was not started have not verified the cluster id.
    if (definition.cluster_id != mirror.context.definition.cluster_id) mirror.copier.reset();
    const bool runs = !definition.paused && !is_promoted(definition);
    mirror.context.definition = std::move(definition);
    mirror.controller_term = term;
    if (!runs) {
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
