#include "tcp_stream.h"

namespace esc::ops {

void TcpStream::read(boost::asio::mutable_buffer buffer, StreamHandler handler) {
  stream_.async_read_some(buffer, std::move(handler));
}

void TcpStream::write(const WriteBuffers& buffers, StreamHandler handler) {
  stream_.async_write_some(buffers, std::move(handler));
}

}  // namespace esc::ops
