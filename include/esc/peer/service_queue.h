// Holds the service messages that wait for one link, in order. The payload of a taken message keeps its
// address until sent(), so that the link can send it without another copy.
//
// Threading: the link's core. Memory: two buffers, which are reused if they are small.
#pragma once

#include <cstddef>
#include <optional>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/peer/links.h"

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
  // Takes messages for one Links::send(), until a list is full or the payloads reach `bytes_max`. `messages`
  // is a FixedVector of Outgoing, whose payloads point into the FixedVector `pieces`.
  void take_into(auto& messages, auto& pieces, std::size_t bytes_max) {
    for (std::size_t bytes = 0; bytes < bytes_max && !messages.full() && !pieces.full();) {
      const std::optional<Message> message = take();
      if (!message) return;
      const ByteView payload = message->payload;
      messages.push_back({.message = message->service});
      if (payload.empty()) continue;
      pieces.push_back({const_cast<std::byte*>(payload.data()), payload.size()});
      messages.back().payload = {&pieces.back(), 1};
      bytes += payload.size();
    }
  }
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
