// The datagram path sends small messages between nodes over UDP, with TCP as the fallback (see
// docs/formats/datagrams.md). This header declares its port and metrics, which are shared by all of a core's
// links to other nodes. InjectedBug lists deliberate defects that the tests must detect.
#pragma once

#include <cstdint>

#include "esc/base/bug_injection.h"

namespace esc::io {
class Datagrams;
}  // namespace esc::io
namespace esc::obs {
class Counter;
class Gauge;
class Scope;
}  // namespace esc::obs

namespace esc::peer {

enum class InjectedBug : std::uint8_t {
  none,
  not_resent,         // a TCP send does not resend the unacknowledged messages first
  mark_forgotten,     // TCP resumes without announcing the next message number
  frames_counted,     // reassembly counts a duplicate datagram as a new part
  held_acknowledged,  // an out-of-order message is acknowledged before delivery
  never_late,         // unacknowledged messages never time out
  token_kept,         // a link accepts datagrams that were sent to the previous link
};

struct DatagramMetrics {
  explicit DatagramMetrics(obs::Scope& scope);
  // These two count received messages of up to 16 KiB, by the transport that delivered them first.
  obs::Counter& small_by_datagram;
  obs::Counter& small_by_tcp;
  // Messages resent by TCP because their acknowledgment timed out.
  obs::Counter& resent_late;
  // Counts messages that were sent by UDP and were still unacknowledged when a later message had to use TCP.
  // They are resent by TCP ahead of that message, to preserve the order.
  obs::Counter& resent_followed;
  // Datagrams rejected as damaged or forged.
  obs::Counter& rejected;
  // Links closed after a protocol error.
  obs::Counter& broken;
  // Links that currently use the datagram path.
  obs::Gauge& open;
};

// The port and the metrics must outlive the links.
struct DatagramSetup {
  io::Datagrams* port = nullptr;  // if null, all messages use TCP
  DatagramMetrics* metrics = nullptr;
  BugInjection<InjectedBug> injected_bug;
};

}  // namespace esc::peer
