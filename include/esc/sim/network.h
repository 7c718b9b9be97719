// The simulated network, which models hosts, TCP streams between them, and network faults.
//
// A stream delivers its bytes intact and in order, or fails. The Prng chooses latencies and read sizes. The
// caller injects resets, one-way partitions and host failures, which can leave connections half-open. A
// blocked direction delays bytes until it is unblocked or the sender's user timeout closes the connection.
//
// Host n has the address "10.0.0.n". A core accesses the network through its SimLoop.
//
// The class is single-threaded and deterministic. The send and receive buffers of the streams bound its
// memory.
#pragma once

#include <sys/uio.h>

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/prng.h"
#include "esc/base/result.h"
#include "esc/io/transport.h"
#include "esc/sim/clock.h"

namespace esc::sim {

class SimLoop;
class SimTransport;

using HostNumber = std::uint32_t;
[[nodiscard]] std::string address_of(HostNumber host);

struct NetworkOptions {
  Nanos latency_min = 15 * kMicrosecond;
  Nanos latency_max = 120 * kMicrosecond;
  // One in this many segments takes up to `slow_max`; 0 disables slow segments.
  std::uint32_t slow_one_in = 0;
  Nanos slow_max = 20 * kMillisecond;
  // One in this many reads is split at a random position; 0 disables splitting.
  std::uint32_t split_one_in = 4;
  std::uint64_t send_buffer_bytes = 256 * kKiB;
  std::uint64_t receive_buffer_bytes = 256 * kKiB;
  Nanos connect_timeout = 2 * kSecond;
  Nanos user_timeout = 8 * kSecond;  // how long bytes may stay unacknowledged
  Nanos retransmit_max = 200 * kMillisecond;
};

class Network {
 public:
  Network(SimClock& clock, Prng prng, const NetworkOptions& options);
  ~Network();
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;

  // --- fault injection ---
  //
  // Blocks traffic in one direction until unblock().
  void block(HostNumber from, HostNumber to);
  void unblock(HostNumber from, HostNumber to);
  void unblock_all();
  [[nodiscard]] bool blocked(HostNumber from, HostNumber to) const { return blocked_.contains({from, to}); }
  // Resets every connection between the two hosts.
  void reset(HostNumber a, HostNumber b);
  // Resets one of the connections that are established between the two hosts. The oldest has position 0. Does
  // nothing if there is no such connection.
  void reset_one(HostNumber a, HostNumber b, std::size_t position);
  // Flips one bit of the byte at `position` in the next send from one host to the other that is long enough.
  void flip_bit(HostNumber from, HostNumber to, std::size_t position) { flips_[{from, to}] = position; }
  // Kills the host's process, with its listeners and connections. If `power` is true, the call simulates a
  // power failure, and the host does not respond until boot(). Peers then see a timeout, or a connection
  // reset after the host has booted.
  void kill(HostNumber host, bool power);
  void boot(HostNumber host);

  [[nodiscard]] const NetworkOptions& options() const { return options_; }

 private:
  friend class SimLoop;
  friend class SimTransport;
  struct Segment {
    Nanos at = 0;
    std::vector<std::byte> bytes;
    bool end = false;  // FIN
  };
  // One endpoint of a stream, including its outgoing segments.
  struct End {
    int fd = -1;
    HostNumber host = 0;
    HostNumber peer_host = 0;
    std::weak_ptr<End> peer;
    // The owning loop. It is null between accept (or detach) and adopt.
    SimLoop* loop = nullptr;
    io::ConnectionHandler* handler = nullptr;
    io::TransportHandler* link = nullptr;  // equals `handler` on a connection between nodes
    io::ConnectionId id;
    bool connected = false;
    bool closing = false;  // on_closed is due or has run
    bool gone = false;     // the socket is closed, so incoming data causes a reset
    bool paused = false;
    bool readable_posted = false;
    Errc close_reason = Errc::closed;
    std::vector<std::byte> received;
    std::size_t received_head = 0;
    bool end_received = false;
    // The one outstanding send.
    bool sending = false;
    std::vector<struct iovec> pieces;
    std::vector<std::byte> unsent;
    std::size_t unsent_head = 0;
    // Segments in transit to the peer.
    std::deque<Segment> wire;
    bool pump_scheduled = false;
    Nanos last_arrival = 0;
    std::uint64_t outstanding = 0;  // bytes sent and not acknowledged
    // Bytes that reached the peer while the return direction was blocked, and are not acknowledged yet.
    std::uint64_t unacknowledged_delivered = 0;
    Nanos last_progress = 0;
    bool timeout_scheduled = false;
    Nanos peer_timeout = 0;  // keepalive timeout, or 0 if keepalive is off
    Nanos last_contact = 0;
    [[nodiscard]] std::size_t unread() const { return received.size() - received_head; }
  };
  using EndPtr = std::shared_ptr<End>;
  struct Listener {
    SimLoop* loop = nullptr;
    ListenerId id;
    bool for_links = false;
    io::AcceptHandler* handler = nullptr;
  };

  // Socket operations that SimLoop calls.
  [[nodiscard]] Result<std::uint16_t> listen(HostNumber host, std::uint16_t port, const Listener& listener);
  void stop_listening(const SimLoop& loop, bool for_links);
  [[nodiscard]] EndPtr connect(HostNumber from, HostNumber to, std::uint16_t port, SimLoop& loop);
  [[nodiscard]] EndPtr take(int fd) const;
  void send(const EndPtr& end, std::span<const struct iovec> pieces);
  void close(const EndPtr& end);
  // Resumes delivery to `end` after a read has freed space in its receive buffer.
  void consumed(const EndPtr& end);
  void watch_peer(const EndPtr& end, Nanos timeout);
  void forget(const EndPtr& end);

  EndPtr make_end(HostNumber host, HostNumber peer_host);
  [[nodiscard]] Nanos latency();
  void try_connect(const EndPtr& end, HostNumber to, std::uint16_t port);
  // Transmits as much of the outstanding send as the send buffer allows.
  void push(const EndPtr& end);
  void put_on_wire(End& end, Segment segment);
  void schedule_pump(const EndPtr& end, Nanos at);
  // Delivers the outgoing segments whose arrival time has passed.
  void pump(const EndPtr& end);
  // Delivers the oldest outgoing segment. Returns false if the peer is unreachable, closed or out of space.
  [[nodiscard]] bool deliver_head(const EndPtr& end);
  void acknowledge(const EndPtr& end, std::uint64_t bytes);
  // Schedules a check that fails the connection if sent bytes stay unacknowledged for user_timeout.
  void watch_timeout(const EndPtr& end);
  // Simulates keepalive by failing the connection if the peer is unreachable for peer_timeout.
  void check_peer(const EndPtr& end);
  void fail(const EndPtr& end, Errc reason);
  void respond_with_reset(const EndPtr& sender);
  void finish_send(const EndPtr& end);

  SimClock& clock_;
  Prng prng_;
  NetworkOptions options_;
  std::map<int, EndPtr> ends_;
  int next_fd_ = 1;
  std::map<std::pair<HostNumber, std::uint16_t>, Listener> listeners_;
  std::uint16_t next_port_ = 20'000;
  std::set<std::pair<HostNumber, HostNumber>> blocked_;
  std::map<std::pair<HostNumber, HostNumber>, std::size_t> flips_;
  std::set<HostNumber> silent_;  // hosts that are powered off
  struct Dial {
    EndPtr end;
    HostNumber to = 0;
    std::uint16_t port = 0;
  };
  std::vector<Dial> waiting_dials_;  // connection attempts whose SYN is blocked
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace esc::sim
