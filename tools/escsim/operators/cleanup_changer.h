// A simulated administrator that turns retention or compaction of kAdjustedTopic on and off. It also writes
// to the topic, through any node that accepts the records. CleanupChecks watches the replicas.
#pragma once

#include "clients/client.h"

namespace esc::escsim {

class CleanupChanger final : public Sender {
 public:
  CleanupChanger(World& world, std::uint32_t host_number, std::string name, Prng prng);

  // The last change keeps all records, so that the replicas can converge.
  [[nodiscard]] bool quiet() const override { return keeps_ && !asking_ && !writing_; }

 private:
  Nanos work(Nanos now) override;
  void change();
  void write();

  bool created_ = false;
  bool asking_ = false;
  bool writing_ = false;
  bool keeps_ = false;     // the last request was acknowledged, and keeps all records
  std::int32_t node_ = 0;  // accepted the last record
  Nanos next_change_ = 0;
  Nanos next_write_ = 0;
};

}  // namespace esc::escsim
