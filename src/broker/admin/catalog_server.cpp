#include "catalog_server.h"

#include "esc/base/fields.h"

namespace esc::broker {

void CatalogServer::add(const catalog::Update& update) {
  const bool loses = context_.options().injected_bug == InjectedBug::catalog_command_skipped &&
                     !update.is_snapshot && update.index.value() % 3 == 0;
  if (!loses) sender_.add(update);
  next_look_ = 0;
}

void CatalogServer::on_request(const peer::RpcCaller& caller, ByteView payload) {
  ByteReader reader(payload);
  const auto request = read_fields<catalog::TransferRequest>(reader);
  if (reader.failed()) return;
  waiting_[caller.address.node] = {caller, request, context_.env().clock.now() + kWaitMax};
  next_look_ = 0;
}

std::uint32_t CatalogServer::do_work(Nanos now, Term term) {
  if (now < next_look_) return 0;
  next_look_ = now + 50 * kMillisecond;
  const ClusterView& cluster = context_.cluster();
  const std::size_t responses = std::erase_if(waiting_, [&](const auto& entry) {
    const Waiting& waiting = entry.second;
    const bool due = now >= waiting.until || waiting.request.known < cluster.catalog().applied() ||
                     waiting.request.level < cluster.level();
    if (due) respond(waiting, now, term);
    return due;
  });
  if (now >= drop_snapshot_at_) sender_.drop_snapshot();
  return static_cast<std::uint32_t>(responses);
}

void CatalogServer::respond(const Waiting& waiting, Nanos now, Term term) {
  catalog::TransferResponse response = sender_.respond(context_.cluster().catalog(), waiting.request);
  response.term = term;
  response.level = context_.cluster().level();
  if (response.snapshot.total_bytes > 0) drop_snapshot_at_ = now + 2 * kSecond;
  rpc_.respond(waiting.caller, encode_fields(response));
}

}  // namespace esc::broker
