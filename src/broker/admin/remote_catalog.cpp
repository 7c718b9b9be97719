#include "remote_catalog.h"

#include <algorithm>
#include <array>
#include <functional>
#include <utility>

#include "esc/base/fields.h"
#include "esc/peer/services.h"
#include "esc/replica/forced_reconfiguration.h"

namespace esc::broker {
namespace {

constexpr peer::RpcMethod kConfirmCatalog{
    .kind = peer::kServiceCatalogIndexRequest, .timeout = kSecond, .resend_after = 100 * kMillisecond};
// CatalogServer responds within 400 ms even if nothing changes.
constexpr peer::RpcMethod kFetchCatalog{
    .kind = peer::kServiceCatalogRequest, .timeout = kSecond, .resend_after = 600 * kMillisecond};
constexpr Nanos kRetryAfterRejection = kSecond;

}  // namespace

RemoteCatalog::Leadership RemoteCatalog::known_leadership() const {
  const RaftGroupView& view = context_.cluster().group(catalog::kCatalogGroup);
  return {view.leader, view.term};
}

bool RemoteCatalog::shares_history(Term term) const {
  return std::ranges::none_of(
      std::array{term_, needs_.local_term, known_leadership().term}, [term](Term known) {
        return known != Term(0) &&
               (replica::was_forced_between(known, term) || replica::was_forced_between(term, known));
      });
}

bool RemoteCatalog::is_abandoned(Term term) const {
  return term != Term(0) && replica::was_forced_between(term, known_leadership().term);
}

catalog::FeedStatus RemoteCatalog::status() const {
  return {.leader = confirmed_ ? followed_.leader : NodeId(0),
          .caught_up = confirmed_.has_value(),
          .newest = confirmed_.value_or(Index(0)),
          .level = level_,
          .term = term_,
          .lagging = behind_for_ >= kLaggingAfter || is_abandoned(needs_.local_term)};
}

void RemoteCatalog::do_work(Nanos now, const Needs& needs) {
  needs_ = needs;
  if (now >= next_comparison_ && context_.options().injected_bug != InjectedBug::newer_catalog_ignored)
    compare_with_reports(now);
  const Leadership known = known_leadership();
  const bool follows = needs.follows_controller && known.leader != NodeId(0) &&
                       known.leader != context_.options().node && shares_history(known.term);
  follow(follows ? known : Leadership());
  if (const NodeId source = choose_source(); source != source_) {
    source_ = source;
    cancel(fetch_);
    receiver_.abandon_snapshot();
  }
  if (source_ == NodeId(0) && !needs.follows_controller && fetched() != nullptr &&
      fetched()->applied() <= own().applied())
    receiver_ = {};
  if (now < retry_at_ || context_.shutting_down()) return;
  if (follows && !confirmed_ && !confirmation_) request_confirmation();
  if (source_ != NodeId(0) && !fetch_) request_changes();
}

void RemoteCatalog::compare_with_reports(Nanos now) {
  next_comparison_ = now + 20 * kMillisecond;
  Index newest;
  for (const auto& [node, received] : reports_.all()) {
    const catalog::NodeReport& report = received.report;
    if (report.catalog_index <= newest || report.catalog_index < needs_.oldest ||
        !shares_history(report.catalog_term))
      continue;
    newest = report.catalog_index;
    newest_node_ = node;
  }
  if (std::min(awaited_, newest) <= own().applied()) {
    awaited_ = newest;
    awaited_since_ = now;
  }
  behind_for_ = now - awaited_since_;
  // A restart would load the same replica again.
  if (is_abandoned(needs_.local_term) && !own().placements().empty())
    log_rejection(known_leadership().leader,
                  "this node's replica of Raft group 0 predates a forced reconfiguration",
                  "stop this node, move group-0 out of data_dir and wal_dir, and start it again");
}

void RemoteCatalog::follow(Leadership leadership) {
  if (std::exchange(followed_, leadership) == leadership) return;
  confirmed_.reset();
  cancel(confirmation_);
}

void RemoteCatalog::request_confirmation() {
  if (context_.options().injected_bug == InjectedBug::catalog_unconfirmed) {
    confirmed_ = own().applied();
    return;
  }
  confirmation_ = rpc_.call({catalog::kCatalogGroup, followed_.leader}, kConfirmCatalog, {},
                            std::bind_front(&RemoteCatalog::on_confirmation, this, own().applied()));
}

// `known` was committed before the request, so a controller of the same history has at least that index.
void RemoteCatalog::on_confirmation(Index known, std::optional<peer::RpcResponse> response) {
  confirmation_.reset();
  ByteReader reader(response ? response->payload : ByteView());
  const auto index = read_fields<Index>(reader);
  if (reader.failed()) return;
  if (index >= known) {
    confirmed_ = index;
    return;
  }
  retry_at_ = context_.env().clock.now() + kRetryAfterRejection;
  log_rejection(followed_.leader,
                "that node leads Raft group 0 with older cluster metadata than this node has",
                "if Raft group 0 was restored from a backup on purpose, restart this node");
}

NodeId RemoteCatalog::choose_source() const {
  if (receiver_.awaits_snapshot_part()) return source_;
  if (confirmed_) return followed_.leader;
  return behind_for_ >= kFetchAfter && awaited_ > own().applied() ? newest_node_ : NodeId(0);
}

void RemoteCatalog::request_changes() {
  catalog::TransferRequest request = receiver_.request(own());
  request.level = std::max(level_, context_.cluster().level());
  fetch_ = rpc_.call({catalog::kCatalogGroup, source_}, kFetchCatalog, encode_fields(request),
                     std::bind_front(&RemoteCatalog::on_changes, this));
}

void RemoteCatalog::on_changes(std::optional<peer::RpcResponse> response) {
  fetch_.reset();
  if (!response) {
    receiver_.abandon_snapshot();
    if (source_ == followed_.leader) confirmed_.reset();
    return;
  }
  ByteReader reader(response->payload);
  const auto changes = read_fields<catalog::TransferResponse>(reader);
  const bool has_changes = !changes.commands.empty() || changes.snapshot.total_bytes > 0;
  if (!reader.failed() && (!has_changes || shares_history(changes.term)) && receiver_.take(own(), changes)) {
    level_ = std::max(level_, std::min(changes.level, kFeatureLevelMax));
    if (has_changes) term_ = std::max(term_, changes.term);
    return;
  }
  receiver_.abandon_snapshot();
  retry_at_ = context_.env().clock.now() + kRetryAfterRejection;
  log_rejection(source_, "that node's cluster metadata is malformed or predates a forced reconfiguration",
                "restart that node");
}

void RemoteCatalog::log_rejection(NodeId node, std::string_view cause, std::string_view fix) {
  context_.log().log_limited(limiter_, obs::LogLevel::error, "catalog_rejected",
                             {{"node", node}, {"cause", cause}, {"fix", fix}});
}

void RemoteCatalog::cancel(std::optional<peer::Rpc::Tag>& call) {
  if (call) rpc_.cancel(*std::exchange(call, std::nullopt));
}

}  // namespace esc::broker
