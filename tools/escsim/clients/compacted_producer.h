// A simulated producer that continuously writes and deletes keys in a compacted topic. Meanwhile, nodes lose
// their disks or stay down for longer than tombstones are retained. At the end, every node must have the
// latest value of each key, and no deleted key may have reappeared.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client.h"

namespace esc::escsim {

class CompactedProducer final : public Sender {
 public:
  CompactedProducer(World& world, std::uint32_t host_number, std::string name, Prng prng);
  [[nodiscard]] bool quiet() const override { return created_ && !asking_; }
  // Compares each node's files with what was acknowledged. When nothing moves any more.
  void check(const std::vector<std::unique_ptr<Host>>& hosts) const;

 private:
  struct Value {
    std::optional<std::string> text;  // nothing: deleted
    // Nobody has answered, or somebody refused: it may be there, even later on. Another key takes its place.
    bool in_doubt = false;
  };
  Nanos work(Nanos now) override;
  void create();
  void put();
  void check(const Host& host) const;

  bool created_ = false;
  bool asking_ = false;
  Nanos next_ = 0;
  std::uint64_t puts_ = 0;
  std::map<std::string, Value> table_;
  std::vector<std::string> keys_;  // in use
};

}  // namespace esc::escsim
