// An executable specification of the datagram path in one direction of one link. It explores every ordering
// of sends, datagrams, timers and TCP deliveries within small bounds. Update it before changing the protocol.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <vector>

#include "esc/peer/datagram_setup.h"

namespace esc::peer {
namespace {

constexpr std::array<int, 4> kFirstOf = {0, 1, 3, 4};  // three sends; TCP may bring half of the second
constexpr int kSends = 3;
constexpr int kOpenMax = 2;
constexpr int kMark = 100;  // on TCP, plus a number; else a message

struct State {
  int sends = 0;
  std::vector<int> open;
  int tcp_sent = 0;
  std::vector<int> tcp;
  unsigned by_lane = 0;       // a bit for each send
  unsigned acknowledged = 1;  // a bit for each number that has been said
  int delivered = 0;
  int tcp_received = 0;
  std::array<unsigned, kSends> have{};   // as the receiver thinks: two frames each
  std::array<unsigned, kSends> right{};  // as it is
  std::string wrong;
  auto operator<=>(const State&) const = default;
};

class Model {
 public:
  explicit Model(InjectedBug injected_bug) : injected_bug_(injected_bug) {}

  // What goes wrong first; empty: nothing.
  std::string search() {
    for (reach({}); !waiting_.empty();) {
      const State state = *waiting_.back();
      waiting_.pop_back();
      if (!state.wrong.empty()) return state.wrong;
      if (!gets_through_without_datagrams(state)) return "a message never arrives";
      try_everything(state);
    }
    return {};
  }
  [[nodiscard]] std::size_t states() const { return seen_.size(); }

 private:
  void try_everything(const State& state) {
    const auto after = [&](auto event) {
      State next = state;
      event(next);
      reach(std::move(next));
    };
    if (state.sends < kSends && state.open.size() < kOpenMax) after([](State& s) { send_by_lane(s); });
    if (state.sends < kSends) after([&](State& s) { send_by_tcp(s); });
    after([&](State& s) { be_late(s); });
    if (!state.tcp.empty()) after([](State& s) { receive_by_tcp(s); });
    after([&](State& s) { acknowledge(s); });
    for (int number = 0; number <= kFirstOf.back(); ++number) {
      if ((state.acknowledged >> number & 1) != 0)
        after(
            [&](State& s) { std::erase_if(s.open, [&](int send) { return kFirstOf[send + 1] <= number; }); });
    }
    for (int send = 0; send < kSends; ++send) {
      after([&](State& s) { s.have[send] = s.right[send] = 0; });  // its place is needed
      for (const unsigned frame : {1u, 2u}) {
        if ((state.by_lane >> send & 1) != 0) after([&](State& s) { receive_frame(s, send, frame, true); });
        if (injected_bug_ == InjectedBug::token_kept)
          after([&](State& s) { receive_frame(s, send, frame, false); });
      }
    }
  }

  static void send_by_lane(State& s) {
    s.by_lane |= 1u << s.sends;
    s.open.push_back(s.sends++);
  }
  void send_by_tcp(State& s) const {
    if (injected_bug_ == InjectedBug::not_resent) s.open.clear();
    s.open.push_back(s.sends++);
    resend_by_tcp(s);
  }
  void be_late(State& s) const {
    if (!s.open.empty() && injected_bug_ != InjectedBug::never_late) resend_by_tcp(s);
  }
  void resend_by_tcp(State& s) const {
    const int first = kFirstOf[s.open.front()];
    if (first != s.tcp_sent && injected_bug_ != InjectedBug::mark_forgotten) s.tcp.push_back(kMark + first);
    s.tcp_sent = kFirstOf[s.sends];
    for (int message = first; message < s.tcp_sent; ++message) s.tcp.push_back(message);
    s.open.clear();
  }

  static void receive_by_tcp(State& s) {
    const int message = s.tcp.front();
    s.tcp.erase(s.tcp.begin());
    if (message >= kMark) {
      s.tcp_received = message - kMark;
      return;
    }
    const int number = s.tcp_received++;
    if (number > s.delivered) s.wrong = "TCP leaves something out";
    if (number != s.delivered) return;
    if (message != s.delivered++) s.wrong = "a message is out of order";
    deliver_held(s);
  }
  void receive_frame(State& s, int send, unsigned frame, bool of_this_link) const {
    if (kFirstOf[send] < s.delivered) return;
    s.have[send] =
        injected_bug_ == InjectedBug::frames_counted ? (s.have[send] << 1 | 1) & 3 : s.have[send] | frame;
    s.right[send] = of_this_link ? s.right[send] | frame : s.right[send] & ~frame;
    deliver_held(s);
  }
  static void deliver_held(State& s) {
    for (int send = 0; send < kSends; ++send) {
      if (kFirstOf[send] == s.delivered && s.have[send] == 3) {
        if (s.right[send] != 3) s.wrong = "a parcel has wrong bytes";
        s.delivered = kFirstOf[send + 1];
      }
      if (kFirstOf[send] < s.delivered) s.have[send] = s.right[send] = 0;
    }
  }
  void acknowledge(State& s) const {
    int number = s.delivered;
    for (int send = 0; injected_bug_ == InjectedBug::held_acknowledged && send < kSends; ++send) {
      if (s.have[send] != 0) number = kFirstOf[send] + 1;
    }
    s.acknowledged |= 1u << number;
  }

  [[nodiscard]] bool gets_through_without_datagrams(State s) const {
    be_late(s);
    while (!s.tcp.empty()) receive_by_tcp(s);
    return s.delivered == kFirstOf[s.sends];
  }
  void reach(State state) {
    if (const auto [place, is_new] = seen_.insert(std::move(state)); is_new) waiting_.push_back(&*place);
  }

  InjectedBug injected_bug_;
  std::set<State> seen_;
  std::vector<const State*> waiting_;
};

TEST(LaneModel, every_message_arrives_once_and_in_order_whatever_happens_to_datagrams) {
  Model model(InjectedBug::none);
  EXPECT_EQ(model.search(), "");
  EXPECT_GT(model.states(), 1000u);
}

TEST(LaneModel, each_rule_is_needed) {
  for (const InjectedBug injected_bug :
       {InjectedBug::not_resent, InjectedBug::mark_forgotten, InjectedBug::frames_counted,
        InjectedBug::held_acknowledged, InjectedBug::never_late, InjectedBug::token_kept})
    EXPECT_NE(Model(injected_bug).search(), "") << "without rule " << static_cast<int>(injected_bug);
}

}  // namespace
}  // namespace esc::peer
