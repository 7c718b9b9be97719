#include "clients.h"

#include <utility>

#include "../core/every_core.h"
#include "esc/base/text.h"

namespace esc::broker {

Clients::Clients(const ConnectionServices& services)
    : services_(services),
      context_(services.context),
      request_manager_(services.request_manager),
      mover_(*this, services_) {
  store_.reserve(1024);
  free_.reserve(1024);
}

Clients::~Clients() = default;

Connection& Clients::next_free() {
  if (free_.empty()) {
    store_.push_back(std::make_unique<Connection>(*this, services_));
    free_.push_back(store_.back().get());
  }
  return *free_.back();
}

void Clients::add(Connection& connection) {
  free_.pop_back();
  connections_.push_back(connection);
  ++open_;
  context_.metrics().connections.set(static_cast<std::int64_t>(open_));
}

void Clients::report_rejection(Errc cause) {
  context_.metrics().connections_rejected.add();
  context_.limits().reject(Limit::connections, "a new connection");
  context_.log().log_limited(context_.client_limiter(), obs::LogLevel::warn, "connection_refused",
                             {{"cause", cause},
                              {"open", open_},
                              {"fix", "raise tuning.limits.connections_max or close idle clients"},
                              {"refused_total", context_.metrics().connections_rejected.value()}});
}

void Clients::attach(MovingConnection& moving) {
  Connection& connection = next_free();
  const auto id = context_.env().net.reattach(std::move(moving.stream), connection);
  if (!id) return report_rejection(id.error());
  add(connection);
  connection.attach(*id, moving);
  close_if_outdated(connection);  // the user may have changed while the connection was on no core
}

void Clients::adopt(io::AcceptedSocket socket) {
  Connection& connection = next_free();
  const auto id = context_.env().net.adopt(socket, connection);
  if (!id) return report_rejection(id.error());
  add(connection);
  connection.open(*id, socket.listener, context_.env().clock.now());
  const Nanos wait = services_.quotas.reject_connection(connection.client().host);
  if (wait == 0) return;
  context_.metrics().connections_throttled.add();
  connection.end_after(wait);
}

std::map<std::string, std::size_t> Clients::count_by_host() {
  std::map<std::string, std::size_t> counts;
  connections_.for_each([&](const Connection& connection) { ++counts[connection.client().host]; });
  return counts;
}

ClientHistory Clients::history() {
  ClientHistory all = closed_;
  connections_.for_each([&](const Connection& connection) {
    if (connection.listener() == ListenerId(0)) connection.add_to(all, true);
  });
  return all;
}

ClientHistory Clients::connected() {
  ClientHistory all;
  connections_.for_each([&](const Connection& connection) { connection.add_to(all, true); });
  return all;
}

void Clients::forget(Connection& connection) {
  if (connection.listener() == ListenerId(0)) connection.add_to(closed_, false);
  remove(connection);
}

void Clients::remove(Connection& connection) {
  mover_.forget(connection);
  connection.ListNode<Connection>::unlink();
  free_.push_back(&connection);
  --open_;
  context_.metrics().connections.set(static_cast<std::int64_t>(open_));
}

void Clients::close_all() {
  connections_.for_each([](Connection& connection) { connection.close(); });
}

void Clients::hurry() {
  connections_.for_each([](Connection& connection) {
    connection.let_go();
    connection.hurry();
  });
}

void Clients::watch_idle() {
  connections_.for_each([](Connection& connection) { connection.watch_idle(); });
}

void Clients::do_work(Nanos now) {
  mover_.do_work(now);
  // A quota may have been raised or removed. If not, the next response throttles its connection again.
  if (const auto version = context_.cluster().quotas_version(); version != quotas_version_) {
    quotas_version_ = version;
    connections_.for_each([](Connection& connection) { connection.let_go(); });
  }
  // Under memory pressure, reclaim memory from stalled connections.
  if (!request_manager_.is_under_pressure() || now < next_relief_) return;
  const Nanos pause = context_.options().stall_timeout / 10;
  // If the pressure is new or the process was paused, give clients one interval to make progress.
  const bool watched = now - std::exchange(next_relief_, now + pause) < 4 * pause;
  if (!watched) return;
  if (request_manager_.wants_fetches_to_end())
    connections_.for_each([](Connection& connection) { connection.hurry(true); });
  evict_stalled(now);
}

void Clients::close_outdated_sessions() {
  if (!std::exchange(users_changed_, false)) return;
  connections_.for_each([this](Connection& connection) { close_if_outdated(connection); });
}

void Clients::close_if_outdated(Connection& connection) {
  const Claim* const login = connection.login().done.get();
  if (login == nullptr || (services_.authenticator.holds(*login) &&
                           connection.is_administrator(*login) == connection.client().administrator))
    return;
  context_.log().log_limited(
      context_.client_limiter(), obs::LogLevel::info, "client_closed",
      {{"reason", "the user was changed or deleted, so the client must authenticate again"},
       {"client", connection.client().address},
       {"user", cut(login->user.name, 100)}});
  connection.end();
}

void Clients::evict_stalled(Nanos now) {
  connections_.for_each([&](Connection& connection) {
    const std::size_t held = connection.held_bytes();
    if (held == 0) return;
    // If a quota paused the connection in mid-request, let it finish so that the memory is freed.
    if (connection.let_go()) return;
    // A client that waited long for memory has had time to get ready, so its limit is shorter.
    const Nanos time_limit =
        connection.is_late() ? context_.options().stall_timeout / 4 : context_.options().stall_timeout;
    const Nanos stalled = now - connection.last_progress(now);
    if (stalled < time_limit) return;
    context_.metrics().evictions.add();
    context_.log().log_limited(
        context_.client_limiter(), obs::LogLevel::warn, "client_evicted",
        {{"client", connection.client().address},
         {"reason", connection.sending() ? "does not read its answers" : "does not finish its request"},
         {"holds_bytes", held},
         {"stalled_ms", stalled / kMillisecond},
         {"evictions_total", context_.metrics().evictions.value()},
         {"fix", "check why the client has stalled; other clients were waiting for its memory"}});
    connection.close();
  });
}

// The cores respond at different times, so they can miss a moving connection or list it twice. The digests
// reveal both cases, and the function then starts over.
void collect_clients(Router& router, ClientHistory (Clients::*list)(),
                     std::function<void(ClientHistory)> done) {
  ask_every_core<Clients>(
      router,
      [list](Clients& target) { return std::pair((target.*list)(), target.mover().transfer_digest()); },
      [&router, list, done = std::move(done)](const auto& cores) {
        std::uint64_t digest = 0;
        for (const auto& core : cores) digest ^= core.answer.second;
        if (digest != 0) return collect_clients(router, list, done);
        ClientHistory all;
        for (const auto& core : cores) all.add(core.answer.first);
        done(std::move(all));
      });
}

}  // namespace esc::broker
