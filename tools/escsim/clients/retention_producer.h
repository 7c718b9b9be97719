// A simulated producer for a topic with time-based retention, using LogAppendTime or CreateTime. The
// producer's clock is correct, but one node's clock may be wrong by years. No record may be rejected, get a
// wrong timestamp or expire early, and all records must have expired at the end.
#pragma once

#include <deque>

#include "client.h"

namespace esc::escsim {

class RetentionProducer final : public Sender {
 public:
  RetentionProducer(World& world, std::uint32_t host_number, std::string name, Prng prng);
  // All events were forgotten.
  [[nodiscard]] bool quiet() const override { return created_ && !asking_ && entries_.empty(); }

 private:
  struct Entry {
    std::int64_t offset = 0;
    WallMs timestamp = 0;
  };
  Nanos work(Nanos now) override;
  void create();
  void write();
  void on_written(Nanos sent, const ByteView* body);
  void look();
  void on_start(std::int64_t start);

  bool created_ = false;
  bool asking_ = false;
  Nanos next_ = 0;
  Nanos next_look_ = 0;
  std::deque<Entry> entries_;  // that are there, by offset
};

}  // namespace esc::escsim
