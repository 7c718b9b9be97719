// One client request from its first byte to the last byte of its answer. Pooled; belongs to one connection.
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
#include "esc/io/clock.h"
#include "esc/io/net.h"
#include "esc/wire/message.h"

namespace esc::broker {

class Broker;
class Connection;
struct LeaderHint;

struct Request : ListNode<Request> {
  static constexpr std::size_t kDataBuffersMax = 72;

  Broker* broker = nullptr;
  Connection* connection = nullptr;  // null once the connection is gone: finish quietly
  wire::Request header;              // views into the frame
  ByteView frame;                    // the request's bytes, without the size prefix
  std::uint32_t frame_bytes = 0;     // its size, also after release_frame
  io::ReceiveLoan loan;              // the frame lies in a receive buffer...
  ByteSpan assembled;                // ...or was put together in a pool buffer
  RequestMemory memory;              // until the answer is written
  void* state = nullptr;             // of the handler, in `memory`
  Nanos started = 0;
  io::Timer timer;

  ResponseBuffer answer;
  FixedVector<ByteSpan, kDataBuffersMax>
      data;                            // response memory that the answer points into: fetched records
  LeaderHint* leader_notes = nullptr;  // who leads what was asked for in vain, see leader_hints.h
  MemoryWaiter memory_waiter;          // for those records...
  void (*when_memory)(Broker&, Request&) = nullptr;  // ...which this asks for
  // Set while the request waits to be the oldest unanswered one of its connection.
  void (*when_first)(Broker&, Request&) = nullptr;
  bool is_bare_token = false;  // the frame is a SASL token without a request header (SaslHandshake 0)
  bool complete = false;       // the answer (or its absence) is final
  bool respond = true;         // acks=0 has no answer
  bool close_after = false;    // the connection ends after this answer...
  bool reset_after = false;    // ...by a reset, and the client knows that none will come
  // Another node has passed it on, see catalog_waiters.h: it gets the answer.
  void (*pass_back)(Broker&, Request&) = nullptr;
  NodeId for_node;
  std::uint64_t for_tag = 0;

  // Who asks: anonymous, from nowhere, when the connection is gone or another node has passed the request on.
  [[nodiscard]] const ClientIdentity& client() const;
};

}  // namespace esc::broker
