// Owns the client requests of one core. It allocates their memory, decides when each may start, encodes the
// responses, and releases the requests afterward.
//
// Memory: the sizes of the request pool and the response pool and the maximum number of requests are fixed. A
// client that needs more must wait (memory_queue.h). A running request may exceed the capacity of a pool,
// which is then "in debt". No new request starts until that memory is freed.
//
// Threading: one core.
#pragma once

#include <memory>
#include <string_view>
#include <vector>

#include "esc/broker/buffer_pool.h"
#include "esc/broker/core_context.h"
#include "esc/broker/memory_queue.h"
#include "esc/broker/request.h"

namespace esc::broker {

class Quotas;

class RequestManager {
 public:
  // If the last event loop iteration began at least this long ago, the process may have been paused and may
  // have lost leadership meanwhile. dispatch() then queues new requests, so that the Raft groups can detect a
  // leader change first. An election takes longer than this, so a shorter pause cannot hide one.
  static constexpr Nanos kPause = 50 * kMillisecond;

  // `serve` selects and runs the handler of a request. `broker` is only passed on to the handlers.
  RequestManager(CoreContext& context, Quotas& quotas, Broker& broker, Handler serve);
  RequestManager(const RequestManager&) = delete;
  RequestManager& operator=(const RequestManager&) = delete;

  // --- request lifecycle, used by connections --------------------------------------------------------
  [[nodiscard]] Request* new_request();  // returns null if too many requests are in use
  void dispatch(Request& request);       // starts or queues a fully received request
  void release(Request& request);        // frees the request and all its memory
  // Returns true if no request is in progress.
  [[nodiscard]] bool quiet() const { return in_use_ == 0; }

  // --- used by handlers (the templates are defined in respond.h) -------------------------------------
  //
  // Decodes the request body into the request's memory. On failure, calls protocol_error() and returns null.
  template <class Message>
  const Message* decode(Request& request);
  // Encodes `message`, frees the request's working memory, and completes the request. Records are referenced,
  // not copied. The response includes the throttle time if the client has exceeded a quota.
  template <class Message>
  void respond(Request& request, const Message& message);
  // Logs and counts a malformed or unsupported request. The connection closes after the responses to earlier
  // requests are sent.
  void protocol_error(Request& request, std::string_view what);
  // Marks the request as finished. Its response, if any, must be in request.answer.
  void complete(Request& request);
  // Copies the request's bytes out of the receive buffer, so that the buffer can be reused. A handler whose
  // request may wait for a long time calls this function before decode(). If there is no memory, the function
  // calls protocol_error() and returns false.
  [[nodiscard]] bool detach_frame(Request& request);
  // Frees the received bytes of the request early. No views into them may remain.
  void release_frame(Request& request);

  // --- memory -------------------------------------------------------------------------------------
  [[nodiscard]] BufferPool& request_pool() { return request_pool_; }
  [[nodiscard]] BufferPool& response_pool() { return response_pool_; }
  // Returns the queue that allocates memory for incoming bytes. It leaves a reserve for fully received
  // requests, which need little memory to finish.
  [[nodiscard]] MemoryQueue& request_memory_queue() { return request_memory_queue_; }
  void wait_for_memory(MemoryWaiter& waiter);
  // Allocates a buffer for fetched records and adds it to Request::data. If the result is empty, the caller
  // should call wait_for_response_memory().
  [[nodiscard]] ByteSpan allocate_records(Request& request, std::size_t bytes);
  void free_records(Request& request);
  // Frees buffers that were too small. The request keeps its position in the queue for larger ones.
  void free_records_for_retry(Request& request);
  void wait_for_response_memory(Request& request, Handler retry);

  [[nodiscard]] bool is_in_debt() const { return request_pool_.in_debt() || response_pool_.in_debt(); }
  [[nodiscard]] bool is_short_of_memory() const {
    return request_pool_.used() > request_pool_.capacity() / 4 * 3 ||
           response_pool_.used() > response_pool_.capacity() / 4 * 3;
  }
  // Returns true if a new request can start immediately.
  [[nodiscard]] bool may_begin() const { return beginning_.empty() && !is_in_debt(); }
  // Returns true if a request or connection is waiting for memory, or if all receive buffers are in use.
  [[nodiscard]] bool is_under_pressure() const;
  // Returns true if waiting Fetch requests should complete early to free memory. One such request holds
  // little memory, but thousands may be waiting.
  [[nodiscard]] bool wants_fetches_to_end() const {
    return !beginning_.empty() || (!request_memory_queue_.empty() && is_short_of_memory());
  }

  // --- receive buffers, which return to the kernel when no request references them -------------------
  void retain_loan(io::ReceiveLoan loan);
  void release_loan(io::ReceiveLoan loan);
  // Returns true if requests hold more than half of the receive buffers. Further requests should then not
  // keep one. A request may hold its buffer for a long time, and the kernel needs free buffers for incoming
  // data.
  [[nodiscard]] bool has_lent_enough() const { return loans_ > context_.options().receive_buffers / 2; }

  // --- event loop ------------------------------------------------------------------------------------
  void begin_iteration(Nanos now) { last_iteration_ = now; }
  // Resumes waiting connections and requests while memory is available.
  std::uint32_t do_work(Nanos now);

 private:
  void grow();
  void begin(Request& request);
  // Runs the handler and charges its running time to the client's quota.
  void serve_measured(Request& request);
  // Throttles a client that has exceeded a quota, and returns throttle_time_ms for the response.
  [[nodiscard]] std::int32_t hold_up(Request& request);
  template <class Message>
  void write_response(Request& request, const Message& message);
  std::uint32_t begin_waiting();

  CoreContext& context_;
  Quotas& quotas_;
  Broker& broker_;
  const Handler serve_;
  BufferPool request_pool_;
  BufferPool response_pool_;
  std::vector<std::unique_ptr<Request[]>> slabs_;
  std::vector<Request*> free_;
  std::size_t in_use_ = 0;
  MemoryQueue request_memory_queue_;            // connections that wait for memory
  MemoryQueue response_memory_queue_;           // Fetch requests that wait for memory
  IntrusiveList<MemoryWaiter> beginning_;       // requests that wait to start, in arrival order
  std::vector<std::uint32_t> loan_references_;  // the reference count of each receive buffer
  std::size_t loans_ = 0;                       // the number of referenced receive buffers
  Nanos last_iteration_;
};

}  // namespace esc::broker
