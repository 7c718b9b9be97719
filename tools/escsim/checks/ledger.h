// Records the transaction outcomes that clients observe, and checks that they are consistent.
//
// A job copies one partition of the permanent topic to the topic `kOutput`, and stores its position as a
// consumer group offset. All observations of a transaction must agree: the EndTxn response, the records that
// consumers receive or skip, and the committed offsets.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "model.h"
#include "world/scenario.h"

namespace esc::escsim {

// How the value of each record of the output begins.
struct Posting {
  std::uint64_t transaction = 0;
  std::int64_t input = 0;  // the offset of the record that it is made of
};

// Half of the records share four keys, the others have one each.
[[nodiscard]] inline std::int64_t key_of(std::int64_t input) {
  return input % 2 == 0 ? input % 8 : input;
}

class Ledger {
 public:
  Ledger(Model& model, const Scenario& scenario) : model_(model), scenario_(scenario), jobs_(scenario.jobs) {}

  // `owner` was given the epoch. Nobody else ever is.
  void owns(std::uint32_t job, std::int64_t producer, std::int16_t epoch, const std::string& owner);
  // The number of a transaction that moves the input from that offset on.
  [[nodiscard]] std::uint64_t begin(std::uint32_t job, std::int64_t from);
  // Its commit is asked for, with the input up to `to`.
  void commit_asked(std::uint64_t transaction, std::int64_t to);
  // `how`: it became known.
  void decide(std::uint64_t transaction, bool committed, std::string_view how);
  // A reader has got the record, or dropped it as aborted.
  void read(const Posting& posting, bool dropped);
  // The group's offset is that of this transaction; -1: it has none. `floor`: it must be there at least.
  void offset_read(std::uint32_t job, std::int64_t offset, std::uint64_t transaction, std::int64_t floor);
  // Up to where the input is known to be moved.
  [[nodiscard]] std::int64_t moved(std::uint32_t job) const { return jobs_[job].moved; }
  // The output as it is read in the end, each partition in its order, against the job's offset then.
  void check(std::uint32_t job, std::int64_t offset, std::span<const Posting> output);

 private:
  struct Transaction {
    std::uint32_t job = 0;
    std::int64_t from = 0;
    std::int64_t to = -1;  // -1: nobody has asked to commit it
    std::optional<bool> committed{};
    std::string_view how{};
  };
  struct Job {
    std::int64_t moved = 0;
    std::map<std::int64_t, std::uint64_t> commits;  // by where they begin in the input
  };
  [[nodiscard]] Transaction* find(std::uint64_t transaction);

  Model& model_;
  const Scenario& scenario_;
  std::vector<Job> jobs_;
  std::vector<Transaction> transactions_;            // by number
  std::map<std::int64_t, std::uint32_t> producers_;  // their jobs
  std::map<std::pair<std::int64_t, std::int16_t>, std::string> owners_;
};

}  // namespace esc::escsim
