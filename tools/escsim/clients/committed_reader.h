// A simulated read_committed consumer that creates and reads the output topic of the transactional jobs (see
// ledger.h). Like the Java consumer, it skips a producer's batches from the first offset of an aborted
// transaction to its marker. It occasionally seeks to another offset.
#pragma once

#include <map>
#include <vector>

#include "checks/ledger.h"
#include "client.h"

namespace esc::escsim {

class CommittedReader final : public Client {
 public:
  CommittedReader(World& world, std::uint32_t host_number, std::string name, Prng prng, Ledger& ledger);
  [[nodiscard]] bool quiet() const override { return created_; }
  // Reads everything once more, and keeps it.
  void begin_audit();
  // Why the audit is not over, or nothing: no transaction may be open any more.
  [[nodiscard]] std::string unread() const;
  [[nodiscard]] const std::vector<Posting>& output() const { return output_; }

 private:
  struct Place {  // in one partition
    std::int64_t position = 0;
    std::int64_t stable = -1;     // as told last
    std::int64_t watermark = -1;  // likewise
    [[nodiscard]] bool at_end() const { return watermark >= 0 && position >= watermark; }
  };
  struct Asked {
    std::int32_t partition = 0;
    std::int32_t epoch = -1;
    std::int64_t offset = 0;
    bool auditing = false;
    bool any_replica = false;
  };
  Nanos work(Nanos now) override;
  void create();
  void fetch(Asked asked);
  void ask_end(KafkaLink& link, const Asked& asked);
  // False: there is nothing to be taken from the answer.
  [[nodiscard]] bool served(wire::ErrorCode code);
  void take_stable(const Asked& asked, std::int64_t stable);
  void take(const Asked& asked, const wire::FetchResponse::Partition& result);
  void take_records(const Asked& asked, const wire::BatchView& batch, bool dropped);
  void fail(const Asked& asked, std::string_view what);

  Ledger& ledger_;
  bool created_ = false;
  bool asking_ = false;
  bool auditing_ = false;
  Nanos next_ = 0;
  std::int32_t partition_ = 0;
  std::vector<Place> places_;
  std::map<std::pair<std::int32_t, std::int32_t>, std::int64_t> stable_;  // by partition and leader epoch
  std::vector<Posting> output_;
};

}  // namespace esc::escsim
