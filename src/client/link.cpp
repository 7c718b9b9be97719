#include "esc/client/link.h"

#include <utility>

namespace esc::client {

Link::Link(io::Loop& loop, const std::string& host, std::uint16_t port, std::string_view client_id)
    : loop_(loop), request_tracker_(client_id) {
  const auto id = loop.connect(host, port, *this);
  if (id) id_ = *id;
  dead_ = closed_ = !id;
}

void Link::send_next() {
  if (!connected_ || sending_ || dead_ || out_.empty()) return;
  sending_ = true;
  const struct iovec piece{out_.front().data(), out_.front().size()};
  loop_.send(id_, {&piece, 1});
}

void Link::on_connected() {
  connected_ = true;
  send_next();
}

void Link::on_sent() {
  sending_ = false;
  out_.pop_front();
  send_next();
}

void Link::on_received(ByteView bytes, io::ReceiveLoan loan) {
  inbox_.append(bytes);
  loop_.release(loan);
  while (!dead_) {
    const auto message = inbox_.next();
    nonsense_ = inbox_.broken();
    if (!message) break;
    const auto body = request_tracker_.take(*message);
    if (!body) nonsense_ = body.error().reason;
    if (!body) break;
    const Call call = std::move(calls_.front());
    calls_.pop_front();
    call.handler(&*body);
  }
  if (nonsense_ != nullptr) close();
}

void Link::on_closed(Errc) {
  closed_ = true;
  close();
}

void Link::close() {
  if (!std::exchange(dead_, true) && !closed_) loop_.close(id_);
  for (std::deque<Call> calls = std::exchange(calls_, {}); const Call& call : calls) call.handler(nullptr);
}

void Link::check_timeouts() {
  if (!calls_.empty() && calls_.front().deadline <= loop_.now()) close();
}

}  // namespace esc::client
