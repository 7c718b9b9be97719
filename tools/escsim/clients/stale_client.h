// A second client of the topic that TopicRecreator deletes and creates again. It never requests metadata, so
// it keeps writing to an old leader for as long as that accepts its records. It also commits offsets and
// reads them on any node.
#pragma once

#include <map>
#include <string>

#include "client.h"

namespace esc::escsim {

class StaleClient final : public Sender {
 public:
  StaleClient(World& world, std::uint32_t host_number, std::string name, Prng prng,
              std::uint64_t first_number);

  [[nodiscard]] bool quiet() const override { return producing_ == 0 && !asking_; }

 private:
  Nanos work(Nanos now) override;
  void produce(std::int32_t partition);
  void commit();
  void read_offset();

  std::uint64_t next_number_;
  std::map<std::int32_t, std::int32_t> nodes_;  // the node to which each partition is sent
  std::int32_t coordinator_ = 0;
  // The metadata of each acknowledged commit, with the newest generation of the topic at its acknowledgment.
  std::map<std::string, std::size_t, std::less<>> commits_;
  std::uint32_t producing_ = 0;
  bool asking_ = false;
  Nanos next_ = 0;
};

}  // namespace esc::escsim
