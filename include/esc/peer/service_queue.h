// Holds the service messages that wait for one link, in order. The payload of a taken message keeps its
// address until sent(), so that the link can send it without another copy.
//
// Threading: the link's core. Memory: two buffers, which are reused if they are small.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/peer/codec.h"

namespace esc::peer {

class ServiceQueue {
 public:
  struct Message {
    Service service;
    ByteView payload;
  };

  // `capacity` limits the bytes that wait.
  explicit ServiceQueue(std::size_t capacity) : capacity_(capacity) {}

  // Copies the message. Returns false if it needs more than half of the free space. Large messages therefore
  // never take the room of much smaller ones.
  [[nodiscard]] bool push(Service service, ByteView payload);
  [[nodiscard]] bool empty() const { return waiting_bytes() == 0; }
  // Returns the oldest waiting message. Newer messages may be available only after sent().
  [[nodiscard]] std::optional<Message> take();
  // Releases the payloads of the taken messages.
  void sent();
  void clear();

 private:
  struct Header {
    Service service;
    std::size_t payload_bytes = 0;
  };

  [[nodiscard]] std::size_t waiting_bytes() const { return older_.size() - taken_ + newer_.size(); }

  std::size_t capacity_;
  std::vector<std::byte> older_;  // does not change while the link may read it
  std::size_t taken_ = 0;         // bytes at the start of `older_`
  std::vector<std::byte> newer_;
};

}  // namespace esc::peer
