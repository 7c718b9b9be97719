// Copies topics, committed offsets and log start offsets in rounds (docs/decisions/0071-mirrors.md). It runs
// on the controller's node.
#pragma once

#include "esc/wire/api/copy_records.h"
#include "group_offsets.h"
#include "source_check.h"
#include "topic_sync.h"

namespace esc::mirror {

class Rounds {
 public:
  // `count` numbers the rounds of this process.
  Rounds(MirrorContext& context, RoundHistory& history, std::int64_t controller_term, std::uint32_t& count);

  // Begins a new round for RoundHistory::requested_ticket.
  void request() { alarm_.ring(); }

 private:
  // The offsets of one partition of the source.
  struct Position {
    Place place;
    std::string_view leader{};  // the address in the source
    WallMs read_at = 0;
    std::int64_t log_start = 0;
    std::int64_t last_stable = 0;
    std::int64_t end = 0;
    wire::CopyRecordsResponse::Partition copy{};

    [[nodiscard]] bool is_reached() const {
      return copy.high_watermark >= end && !copy.diverged && !copy.unconfirmed;
    }
    // Returns the reason why the copy has not reached the position.
    [[nodiscard]] std::string obstacle() const;
  };
  using Positions = std::vector<Position*>;
  using LogStarts = std::map<std::pair<wire::Uuid, std::int32_t>, std::int64_t>;

  [[nodiscard]] Task<void> run();
  [[nodiscard]] Task<Status> list_topics(RoundReport& report);
  [[nodiscard]] Task<Status> run_round(RoundReport& report);
  [[nodiscard]] Task<Result<Groups>> read_source_groups(bool stable);
  [[nodiscard]] Task<Status> read_positions(const SyncedTopics& synced, const Leaders& leaders,
                                            bool with_stable, std::vector<Position>& positions);
  [[nodiscard]] Task<Status> wait_for_copies(std::vector<Position>& positions, RoundReport& report);
  [[nodiscard]] Task<Status> check_epochs(const std::vector<Position>& positions);
  // Reads the high watermarks of the copies, and passes them their entries of `log_starts`.
  [[nodiscard]] Task<Status> visit_copies(const Positions& positions, const LogStarts& log_starts);
  [[nodiscard]] Task<Status> follow_log_starts(std::vector<Position>& positions);
  [[nodiscard]] Task<void> record_round(WallMs began_at, bool is_requested);
  void publish(const RoundReport& report);

  MirrorContext& context_;
  RoundHistory& history_;
  const std::int64_t controller_term_;
  std::uint32_t& count_;
  std::int64_t seen_ticket_ = 0;  // the last request before the current round began
  Nanos record_again_at_ = 0;
  bool last_round_finished_ = false;
  Alarm alarm_{context_.environment};
  Cluster source_{context_, Cluster::Side::source};
  Cluster local_{context_, Cluster::Side::local};
  AccessSync access_{context_, source_, local_, history_.access};
  TopicSync topics_{context_, source_, local_, access_, history_.setting_notes};
  // The log start offsets of the last finished round, by local topic id. They are older than the committed
  // offsets of the current round.
  LogStarts log_starts_;
  async::Tasks task_;  // the last member, because the coroutine uses the others
};

}  // namespace esc::mirror
