// Keeps a diary: a topic whose events are forgotten when they are old, by the time of the leader that took
// them or by their own. The diarist's clock is right, and one node's may be wrong by years: no event may be
// refused, get another time, or go too early, and in the end all are gone.
#pragma once

#include <deque>

#include "client.h"

namespace esc::escsim {

class RetentionProducer final : public Sender {
 public:
  RetentionProducer(World& world, std::uint32_t host_number, std::string name, Prng prng);
  // All events were forgotten.
  [[nodiscard]] bool quiet() const override { return created_ && !asking_ && entries_.empty(); }
  [[nodiscard]] std::uint64_t acknowledged() const override { return acknowledged_; }

 private:
  struct Entry {
    std::int64_t offset = 0;
    Nanos sent = 0;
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
  std::uint64_t acknowledged_ = 0;
  std::deque<Entry> entries_;  // that are there, by offset
};

}  // namespace esc::escsim
