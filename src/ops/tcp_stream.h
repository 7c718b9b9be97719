// A TCP stream with deadlines whose read and write operations are compiled only once.
//
// Asio instantiates an operation for each pair of handler type and buffer sequence type, together with all
// the operations below it. The streams of this module erase both types, which costs one allocation for each
// operation. They ignore a handler's associated executor and allocator, so they need a single-threaded loop.
#pragma once

#include <array>
#include <boost/asio/buffer.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/beast/core/tcp_stream.hpp>
#include <cstddef>
#include <functional>
#include <utility>

namespace esc::ops {

using StreamError = boost::system::error_code;
using StreamHandler = std::move_only_function<void(const StreamError&, std::size_t)>;

// The first non-empty buffers of a sequence. A write may be partial, so the caller sends the rest later.
class WriteBuffers {
 public:
  void add(boost::asio::const_buffer buffer) {
    if (buffer.size() != 0) buffers_[count_++] = buffer;
  }
  [[nodiscard]] bool full() const { return count_ == buffers_.size(); }
  [[nodiscard]] const boost::asio::const_buffer* begin() const { return buffers_.data(); }
  [[nodiscard]] const boost::asio::const_buffer* end() const { return buffers_.data() + count_; }

 private:
  std::array<boost::asio::const_buffer, 12> buffers_;  // enough for the response that opens a WebSocket
  std::size_t count_ = 0;
};

// Makes an Asio stream of a class that has the two functions read() and write(). The handler may own the
// buffer sequence, so each function copies the buffers before it moves the handler.
template <class Stream>
class ErasedStream {
 public:
  using executor_type = boost::beast::tcp_stream::executor_type;

  template <class Buffers, class Handler>
  void async_read_some(const Buffers& buffers, Handler&& handler) {
    boost::asio::mutable_buffer first;
    const auto end = boost::asio::buffer_sequence_end(buffers);
    for (auto at = boost::asio::buffer_sequence_begin(buffers); at != end && first.size() == 0; ++at)
      first = *at;
    static_cast<Stream*>(this)->read(first, std::forward<Handler>(handler));
  }

  template <class Buffers, class Handler>
  void async_write_some(const Buffers& buffers, Handler&& handler) {
    WriteBuffers first;
    const auto end = boost::asio::buffer_sequence_end(buffers);
    for (auto at = boost::asio::buffer_sequence_begin(buffers); at != end && !first.full(); ++at)
      first.add(*at);
    static_cast<Stream*>(this)->write(first, std::forward<Handler>(handler));
  }

 private:
  ErasedStream() = default;
  friend Stream;
};

class TcpStream : public ErasedStream<TcpStream> {
 public:
  using lowest_layer_type = boost::beast::tcp_stream::socket_type;

  explicit TcpStream(boost::asio::ip::tcp::socket socket) : stream_(std::move(socket)) {}
  explicit TcpStream(boost::asio::io_context& context) : stream_(context) {}

  [[nodiscard]] executor_type get_executor() noexcept { return stream_.get_executor(); }
  // Beast's stream has the deadlines.
  [[nodiscard]] boost::beast::tcp_stream& next_layer() noexcept { return stream_; }
  [[nodiscard]] lowest_layer_type& lowest_layer() noexcept { return stream_.socket(); }

  void read(boost::asio::mutable_buffer buffer, StreamHandler handler);
  void write(const WriteBuffers& buffers, StreamHandler handler);

 private:
  boost::beast::tcp_stream stream_;
};

}  // namespace esc::ops
