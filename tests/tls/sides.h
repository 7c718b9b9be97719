// The two sides of a TlsNet over the simulated network: who owns its connections, and a client across.
#pragma once

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client.h"
#include "esc/io/net.h"
#include "esc/sim/loop.h"

namespace esc::tls::test {

// What a broker's connection does: it keeps loans for a while, pauses, answers, closes.
struct Owner : io::ConnectionHandler {
  explicit Owner(io::Net& through) : net(through) {}
  void on_received(ByteView bytes, io::ReceiveLoan loan) override {
    EXPECT_FALSE(closed);
    pieces.emplace_back(bytes, loan);
    heard += as_text(bytes);
    if (!keeps) give_back();
  }
  void give_back() {
    for (const auto& [bytes, loan] : pieces) {
      given_back += as_text(bytes);  // they have not changed since
      net.release(loan);
    }
    pieces.clear();
  }
  void on_sent() override { ++sent; }
  void on_closed(Errc why) override {
    EXPECT_FALSE(closed);
    closed = why;
  }
  void send(const std::vector<std::string>& texts) {
    out = texts;
    std::vector<struct iovec> list;
    for (std::string& text : out) list.push_back({text.data(), text.size()});
    net.send(id, list);
  }

  io::Net& net;
  io::ConnectionId id;
  std::vector<std::pair<ByteView, io::ReceiveLoan>> pieces;
  std::vector<std::string> out;
  std::string heard;
  std::string given_back;
  bool keeps = false;
  int sent = 0;
  std::optional<Errc> closed;
};

struct Acceptor : io::AcceptHandler {
  explicit Acceptor(io::Net& through) : net(through) {}
  void on_accepted(io::AcceptedSocket socket) override {
    owners.push_back(std::make_unique<Owner>(net));
    owners.back()->id = *net.adopt(socket, *owners.back());
  }
  io::Net& net;
  std::vector<std::unique_ptr<Owner>> owners;
};

// A client across the network; without a session it speaks plainly.
struct Caller : io::ConnectionHandler {
  explicit Caller(sim::SimLoop& owner) : loop(owner) {}
  void on_connected() override {
    if (session) session->hear({});
    push();
  }
  void on_received(ByteView bytes, io::ReceiveLoan loan) override {
    if (session) {
      session->hear(bytes);
    } else {
      heard += as_text(bytes);
    }
    loop.release(loan);
    push();
  }
  void on_sent() override {
    sending.clear();
    push();
  }
  void on_closed(Errc why) override { closed = why; }
  void say(const std::string& text) {
    if (session) {
      session->say(text);
    } else {
      plain += text;
    }
    push();
  }
  void push() {
    if (!sending.empty() || closed) return;
    sending = session ? session->take() : std::exchange(plain, {});
    if (sending.empty()) return;
    const struct iovec piece{sending.data(), sending.size()};
    loop.send(id, {&piece, 1});
  }

  sim::SimLoop& loop;
  io::ConnectionId id;
  std::optional<Client> session;
  std::string plain;
  std::string heard;
  std::string sending;
  std::optional<Errc> closed;
};

}  // namespace esc::tls::test
