// The state of one client request, from its first received byte until its response is sent. Request objects
// are pooled, and each belongs to one connection. A frame is one size-prefixed Kafka message.
#pragma once

#include <cstdint>

#include "esc/base/bytes.h"
#include "esc/base/fixed_vector.h"
#include "esc/base/ids.h"
#include "esc/base/intrusive_list.h"
#include "esc/broker/buffer_pool.h"
#include "esc/broker/client_identity.h"
#include "esc/broker/memory_queue.h"
#include "esc/broker/request_memory.h"
#include "esc/flight/timeline.h"
#include "esc/io/clock.h"
#include "esc/io/net.h"
#include "esc/peer/rpc.h"
#include "esc/wire/message.h"

namespace esc::broker {

struct ApiRules;
class Broker;
class Connection;
struct LeaderHint;
struct Request;

// The handler of an API, or a later step of that handler.
using Handler = void (*)(Broker&, Request&);

struct Request : ListNode<Request> {
  static constexpr std::size_t kDataBuffersMax = 72;

  Broker* broker = nullptr;              // the first argument of each Handler
  Connection* connection = nullptr;      // null after the connection closes; no response is sent then
  wire::Request header;                  // views into the frame
  const ApiRules* started_as = nullptr;  // null while the request waits for earlier ones of its connection
  ByteView frame;                        // the request's bytes, without the size prefix
  std::uint32_t frame_bytes = 0;         // the frame size, still valid after release_frame()
  io::ReceiveLoan loan;                  // set if the frame is in a single receive buffer
  ByteSpan assembled;                    // set if the frame was copied into a pool buffer
  RequestMemory memory;                  // released when the response has been encoded
  void* state = nullptr;                 // the handler's state, allocated in `memory`
  Nanos started = 0;
  io::Timer timer;
  flight::Timeline timeline;

  ResponseBuffer answer;
  FixedVector<ByteSpan, kDataBuffersMax>
      data;  // Buffers from the response pool that hold fetched records. The response points into them.
  // The list of partitions for which the response must name the current leader (see leader_hints.h).
  LeaderHint* pending_leader_hints = nullptr;
  MemoryWaiter memory_waiter;     // the queue entry while the request waits to start or for `data` buffers
  Handler when_memory = nullptr;  // retries the allocation of those buffers
  // If set, this is called when the request becomes the oldest pending request of its connection.
  Handler when_first = nullptr;
  bool is_bare_token = false;  // the frame is a SASL token without a request header (SaslHandshake 0)
  bool complete = false;       // the handler has finished
  bool respond = true;         // false if no response is sent, as for acks=0
  bool close_after = false;    // close the connection after this request
  bool reset_after = false;    // close with a TCP reset, so the client stops waiting for a response
  // A callback that sends the response to `forwarder`. It is set only if another node forwarded the request
  // (see catalog_waiters.h).
  Handler pass_back = nullptr;
  peer::RpcCaller forwarder;

  // Returns the client's identity. It is anonymous and has no address if the connection has closed or another
  // node forwarded the request.
  [[nodiscard]] const ClientIdentity& client() const;
};

}  // namespace esc::broker
