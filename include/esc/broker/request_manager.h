// Where every request of a core is kept from its first byte until its answer has left: what it holds, when it
// may begin, and how it ends.
//
// Memory: two pools and the request slabs are fixed at construction. A client that would exceed them waits
// (memory_queue.h), and so does every request that has not begun while one that has needs more than there is.
//
// Threading: one core.
#pragma once

#include <deque>
#include <memory>
#include <string_view>
#include <vector>

#include "esc/broker/buffer_pool.h"
#include "esc/broker/core_context.h"
#include "esc/broker/memory_queue.h"
#include "esc/broker/request.h"

namespace esc::broker {

class RequestManager {
 public:
  // Between two turns of a core: shorter than elections take. The groups of the core come first after that.
  static constexpr Nanos kPause = 50 * kMillisecond;

  // Finds out what a request wants, and does it.
  using Serve = void (*)(Broker&, Request&);
  // `broker` is for those who serve: the desk hands it on with each request.
  RequestManager(CoreContext& context, Broker& broker, Serve serve);
  RequestManager(const RequestManager&) = delete;
  RequestManager& operator=(const RequestManager&) = delete;

  // --- a request's way, for connections -----------------------------------------------------------
  [[nodiscard]] Request* new_request();  // null: too many
  void dispatch(Request& request);       // it is here as a whole
  void release(Request& request);        // gives back everything it holds
  [[nodiscard]] bool quiet() const { return in_use_ == 0; }

  // --- for those who serve it (the templates are in respond.h) ------------------------------------
  // Decodes the body into a struct that lives as long as the request's memory. Null: protocol_error was
  // called.
  template <class Message>
  const Message* decode(Request& request);
  // Encodes `message`, gives back what the request needed for that, and completes it. Records are gathered
  // from where they are. Whose quota is used up is told how long he has to wait.
  template <class Message>
  void respond(Request& request, const Message& message);
  // A request that cannot be understood or served: log, count, close after what is owed.
  void protocol_error(Request& request, std::string_view what);
  // The answer is ready in request.answer, or there is none.
  void complete(Request& request);
  // Moves a request that may have to wait for long out of its receive buffer, before it is decoded. False:
  // no memory; protocol_error was called.
  [[nodiscard]] bool detach_frame(Request& request);
  // Gives back the request's own bytes early: nothing points into them any more.
  void release_frame(Request& request);

  // --- memory -------------------------------------------------------------------------------------
  [[nodiscard]] BufferPool& request_pool() { return request_pool_; }
  [[nodiscard]] BufferPool& response_pool() { return response_pool_; }
  // Memory for bytes that arrive. It leaves something to requests that are here: these need little, and end.
  [[nodiscard]] MemoryQueue& request_line() { return request_line_; }
  void wait_for_memory(MemoryWaiter& waiter);
  // Memory for records that a fetch reads; Request::data has it. Empty: wait.
  [[nodiscard]] ByteSpan allocate_records(Request& request, std::size_t bytes);
  void free_records(Request& request);
  void wait_for_response_memory(Request& request, void (*retry)(Broker&, Request&));

  [[nodiscard]] bool is_in_debt() const { return request_pool_.in_debt() || response_pool_.in_debt(); }
  [[nodiscard]] bool is_short_of_memory() const {
    return request_pool_.used() > request_pool_.capacity() / 4 * 3 ||
           response_pool_.used() > response_pool_.capacity() / 4 * 3;
  }
  // Nobody waits for memory to begin.
  [[nodiscard]] bool may_begin() const { return beginning_.empty() && !is_in_debt(); }
  // Somebody waits for what others hold.
  [[nodiscard]] bool is_under_pressure() const;
  // A fetch may be answered before its time. Thousands that wait hold as much as a few that are long.
  [[nodiscard]] bool wants_fetches_to_end() const {
    return !beginning_.empty() || (!request_line_.empty() && is_short_of_memory());
  }

  // --- receive buffers, which go back to the kernel when no request points into them --------------
  void retain_loan(io::ReceiveLoan loan);
  void release_loan(io::ReceiveLoan loan);
  // Half of them stay for what arrives: many requests may wait for long.
  [[nodiscard]] bool has_lent_enough() const { return loans_ > context_.options().receive_buffers / 2; }

  // --- a turn of the core -------------------------------------------------------------------------
  void begin_iteration(Nanos now) { last_iteration_ = now; }
  // Whoever waits for memory goes on, as far as there is some.
  std::uint32_t do_work(Nanos now);

 private:
  void grow();
  void begin(Request& request);
  void serve_measured(Request& request);
  [[nodiscard]] std::int32_t hold_up(Request& request);
  template <class Message>
  void write_response(Request& request, const Message& message);
  std::uint32_t begin_waiting();

  CoreContext& context_;
  Broker& broker_;
  const Serve serve_;
  BufferPool request_pool_;
  BufferPool response_pool_;
  std::vector<std::unique_ptr<Request[]>> slabs_;
  std::vector<Request*> free_;
  std::size_t in_use_ = 0;
  MemoryQueue request_line_;        // connections that wait for memory
  MemoryQueue response_line_;       // fetches that do
  std::deque<Request*> beginning_;  // wait until nobody is in debt, in the order in which they came
  std::vector<std::uint32_t> loan_references_;  // by receive buffer
  std::size_t loans_ = 0;                       // buffers with references
  Nanos last_iteration_;
};

}  // namespace esc::broker
