// A simulated administrator that changes the topic's segment size and roll time under load. At the end, every
// node must use the last acknowledged settings.
#pragma once

#include <optional>

#include "clients/client.h"
#include "esc/store/partition_log.h"

namespace esc::escsim {

class Configurer final : public Client {
 public:
  using Client::Client;
  // Stopped, and the last change is answered.
  [[nodiscard]] bool quiet() const override { return settled_; }
  // The partition follows the rules that were answered last, if it is one of the topic.
  [[nodiscard]] bool holds(const replica::Partition& partition) const;

 private:
  Nanos work(Nanos now) override;
  void ask();
  [[nodiscard]] store::RollRules choose();
  void answered(const store::RollRules& rules, wire::ErrorCode code);

  bool asking_ = false;
  bool settled_ = false;
  Nanos next_ = 0;
  Nanos lost_at_ = 0;  // the answer to a change: it may come true later
  store::RollRules rules_;
  std::optional<store::RollRules> last_;  // asked for once stopped, again and again until it is answered
};

}  // namespace esc::escsim
