// Processes a large Produce request while it arrives. Complete batches are collected into rounds
// (produce_round.h), and each round is sent as soon as it is full. Memory use therefore depends on the
// largest batch instead of the request size, which is 100 MiB for some clients.
//
//   bytes -> IncrementalProduceParser -> one buffer per batch -> round -> append, commit -> buffers freed
//
// Threading: the connection's core. Memory: two rounds at a time, plus the results in the request's memory.
// The stream deletes itself when the request completes.
#pragma once

#include <array>
#include <memory>

#include "esc/wire/incremental_produce_parser.h"
#include "produce_round.h"

namespace esc::broker {

class ProduceStream {
 public:
  // `frame_bytes` is the total size of the request.
  ProduceStream(const ProducePath& path, Request& request, std::uint32_t frame_bytes)
      : path_(path), request_(request), frame_bytes_(frame_bytes), frame_left_(frame_bytes) {}

  // The result of take(). `part` means that more of the request is expected, `ended` that all of it was
  // consumed, and `broken` that it could not be processed. After `ended` or `broken`, the stream completes
  // the request without further calls. After `broken`, the connection is also closed, because the remaining
  // input cannot be parsed.
  enum class Taken : std::uint8_t { part, ended, broken };
  // Consumes as much as possible from the front of `bytes`. If the stream must wait for memory or for a round
  // to finish, Connection::retry is called when it can continue.
  [[nodiscard]] Taken take(ByteView& bytes);
  // Stops the stream because the connection is closing.
  void abandon();
  // Returns the buffer size of the partially received batch.
  [[nodiscard]] std::size_t held_bytes() const { return filling_.size(); }

 private:
  // The stream repeats three phases for each batch. In `fields` it parses the request fields before the
  // batch, in `room` it obtains a buffer, and in `batch` it receives the batch. In the final phase, `over`,
  // it accepts no more input.
  enum class Phase : std::uint8_t { fields, room, batch, over };
  struct Round {
    ProduceStream* stream = nullptr;
    RequestMemory memory;
    ProduceRound work;
    std::size_t items = 0;
    std::size_t bytes = 0;
    // True while the round is in flight.
    bool out = false;
  };

  void read_fields(ByteView& bytes);
  [[nodiscard]] bool begin_request(const wire::ProduceFields& fields);
  [[nodiscard]] bool begin_topic(const wire::ProduceFields& fields);
  [[nodiscard]] const TopicView* topic() const;
  // Authorizes the write again, because the client may lose its permission while the request arrives.
  [[nodiscard]] ProduceTerms terms_now(const TopicView* view) const;
  // Allocates a buffer for the current batch. Returns false if the connection must wait.
  [[nodiscard]] bool find_room();
  // Ensures that a round is available to collect batches, and points `filled_` to it. Returns false if both
  // rounds are in flight or there is no memory.
  [[nodiscard]] bool find_round();
  void read_batch(ByteView& bytes);
  void end_batch();
  void send_round();
  void round_done(Round& round);
  void drop_round(Round& round);
  void fail(std::string_view reason);
  void end();
  void finish();

  const ProducePath& path_;
  Request& request_;
  const std::uint32_t frame_bytes_;
  std::uint32_t frame_left_;
  Phase phase_ = Phase::fields;
  wire::IncrementalProduceParser cutter_;
  ProduceTerms terms_;
  std::string_view failure_;

  std::span<wire::ProduceResponse::Topic> topics_;
  std::size_t topics_begun_ = 0;
  std::span<wire::ProduceResponse::Partition> partitions_;  // responses for the current topic
  std::size_t partitions_begun_ = 0;

  // The batch being received.
  ByteSpan filling_;  // empty if the batch is already rejected and is being skipped
  std::uint32_t batch_bytes_ = 0;
  std::uint32_t batch_read_ = 0;

  std::array<Round, 2> rounds_;
  Round* filled_ = nullptr;  // the round that is collecting batches
  // The number of rounds in flight.
  std::uint32_t out_ = 0;
  bool any_error_ = false;
};

}  // namespace esc::broker
