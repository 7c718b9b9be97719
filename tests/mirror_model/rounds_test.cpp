// Models the rounds that copy the offsets of one consumer group (decision 0071). At the source, the consumer
// group reads topic X and writes one result per record to topic Y. A deposed controller continues its rounds
// beside the new one. Either of two nodes is the coordinator, and each node's catalog may be old.
#include "../scale_model/search.h"

namespace esc::mirror_model {
namespace {

using scale_model::small;
using scale_model::Steps;
using scale_model::u8;

struct Rounds {
  enum class Bug : u8 {
    none,
    watermark_read_first,
    round_does_not_wait,
    uncommitted_end_counts,
    filler_counts,
    offset_not_capped,
    number_not_compared,
    number_without_term,
    unchanged_offset_not_stored,
    rejection_counts_as_stored,
    round_ignores_catalog,
    client_ignores_catalog,
    client_keeps_mirror_id
  };
  enum Phase : u8 { idle, reading, waiting };
  enum class Error : u8 { none, older_round, client_overwritten, late_round, early_commit };
  struct Controller {
    Phase phase = idle;
    u8 rounds = 0;  // the number of finished rounds
    u8 offset = 0;
    u8 watermark = 0;              // of Y
    bool skips_unchanged = false;  // the coordinator has accepted the previous round
  };
  struct Request {
    u8 number = 0;  // kRounds times the controller's term, plus the round, which counts from 1
    u8 offset = 0;
  };

  static constexpr u8 kRecords = 2;  // in X
  static constexpr u8 kRounds = 2;
  static constexpr const char* kWorkSkipped =
      "the copied offset skips a record whose result is not in the copy";
  static constexpr const char* kBeyondEnd = "the copied offset skips records that clients will write";
  static constexpr const char* kOlderRound = "a round overwrites a newer one";
  static constexpr const char* kClientOverwritten = "a round overwrites a client's commit";
  static constexpr const char* kLateRound = "a round changes a promoted consumer group";
  static constexpr const char* kEarlyCommit = "a client commits to a consumer group that follows";

  Bug bug = Bug::none;
  u8 results = 0;  // the end of Y at the source
  u8 source_offset = 0;
  u8 x_copied = 0;
  u8 y_appended = 0;
  u8 y_committed = 0;
  bool y_promoted = false;  // by force, so a filler has raised its end
  bool views[2] =
      {};  // the consumer group is promoted in the catalog of the coordinator, and of the other node
  Controller controllers[2] = {};  // by term
  Request delayed{};
  u8 offset = 0;
  u8 stored_number = 0;
  bool has_mirror_id = true;
  bool client_committed = false;
  u8 newest_round = 0;  // only the invariant uses it
  Error error = Error::none;

  void next(Steps<Rounds>& steps) const {
    if (results < kRecords) ++steps.add("the consumer group writes a result at the source").results;
    if (source_offset < results)
      steps.add("the consumer group commits at the source").source_offset = results;
    if (source_offset == kRecords) ++steps.add("a tool commits an offset beyond the end of X").source_offset;
    if (x_copied < kRecords) steps.add("the copy of X catches up").x_copied = kRecords;
    if (!y_promoted) {
      if (y_appended < results) ++steps.add("the copy of Y appends a result").y_appended;
      steps.add("the copy of Y commits").y_committed = y_appended;
      steps.add_fault("the copy of Y loses its uncommitted entries").y_appended = y_committed;
      if (y_appended == y_committed) steps.add("Y is promoted by force").y_promoted = true;
    }
    steps.add("the coordinator learns that the consumer group is promoted").views[0] = true;
    Rounds& elected = steps.add_fault("the other node becomes the coordinator");
    std::swap(elected.views[0], elected.views[1]);
    if (views[0] || bug == Bug::client_ignores_catalog) {
      Rounds& n = steps.add("a client commits");
      n.client_committed = true;
      n.has_mirror_id = bug == Bug::client_keeps_mirror_id;
      n.offset = n.stored_number = n.newest_round = 0;
      if (!views[0]) n.error = Error::early_commit;
    }
    for (const int term : {0, 1}) controller_steps(steps, term);
    if (delayed.number != 0) steps.add("the delayed request arrives").store(delayed);
  }

  [[nodiscard]] bool has_reached(u8 watermark) const {
    if (bug == Bug::round_does_not_wait) return true;
    if (y_promoted) return bug == Bug::filler_counts;
    return x_copied == kRecords &&
           (bug == Bug::uncommitted_end_counts ? y_appended : y_committed) >= watermark;
  }

  void controller_steps(Steps<Rounds>& steps, int term) const {
    const Controller& controller = controllers[term];
    if (controller.rounds == kRounds) return;
    if (controller.phase != waiting) {
      const bool reads_offset = (controller.phase == idle) != (bug == Bug::watermark_read_first);
      Controller& n =
          steps
              .add(reads_offset ? "controller {} reads the offset" : "controller {} reads the watermark",
                   term)
              .controllers[term];
      n.phase = controller.phase == idle ? reading : waiting;
      n.offset = reads_offset ? source_offset : n.offset;
      n.watermark = reads_offset ? n.watermark : results;
    } else if (has_reached(controller.watermark)) {
      const Request request{
          small(term * kRounds + controller.rounds + 1),
          bug == Bug::offset_not_capped ? controller.offset : std::min(controller.offset, x_copied)};
      steps.add("controller {} stores offset {}", term, request.offset)
          .finish_round(term, !views[0] || bug == Bug::rejection_counts_as_stored)
          .store(request, controller.skips_unchanged);
      steps.add("controller {} sends offset {}, which is delayed", term, request.offset)
          .finish_round(term, false)
          .delayed = request;
    }
  }

  Rounds& finish_round(int term, bool is_stored) {
    controllers[term] = {.rounds = small(controllers[term].rounds + 1), .skips_unchanged = is_stored};
    return *this;
  }

  void store(Request request, bool skips_unchanged = false) {
    const u8 number =
        bug == Bug::number_without_term ? small((request.number - 1) % kRounds + 1) : request.number;
    if (!has_mirror_id || (views[0] && bug != Bug::round_ignores_catalog)) return;
    if (number < stored_number && bug != Bug::number_not_compared) return;
    if (request.number < newest_round && request.offset != offset) error = Error::older_round;
    if (client_committed) error = Error::client_overwritten;
    if (views[0]) error = Error::late_round;
    newest_round = std::max(newest_round, request.number);
    if (request.offset == offset && (skips_unchanged || bug == Bug::unchanged_offset_not_stored)) return;
    offset = request.offset;
    stored_number = number;
  }

  [[nodiscard]] const char* violation() const {
    if (offset > x_copied) return kBeyondEnd;
    if (offset > y_committed) return kWorkSkipped;
    constexpr const char* kErrors[] = {nullptr, kOlderRound, kClientOverwritten, kLateRound, kEarlyCommit};
    return kErrors[std::to_underlying(error)];
  }
  [[nodiscard]] bool goal() const { return client_committed; }
};

TEST(MirrorRoundsModel, a_consumer_group_skips_no_work_and_keeps_the_commits_of_clients) {
  scale_model::expect_no_violation(Rounds(), 814'206);
}

TEST(MirrorRoundsModel, each_injected_bug_causes_its_violation) {
  using enum Rounds::Bug;
  scale_model::expect_violations<Rounds>({{watermark_read_first, Rounds::kWorkSkipped},
                                          {round_does_not_wait, Rounds::kWorkSkipped},
                                          {uncommitted_end_counts, Rounds::kWorkSkipped},
                                          {filler_counts, Rounds::kWorkSkipped},
                                          {offset_not_capped, Rounds::kBeyondEnd},
                                          {number_not_compared, Rounds::kOlderRound},
                                          {number_without_term, Rounds::kOlderRound},
                                          {unchanged_offset_not_stored, Rounds::kOlderRound},
                                          {rejection_counts_as_stored, Rounds::kOlderRound},
                                          {round_ignores_catalog, Rounds::kLateRound},
                                          {client_ignores_catalog, Rounds::kEarlyCommit},
                                          {client_keeps_mirror_id, Rounds::kClientOverwritten}});
}

}  // namespace
}  // namespace esc::mirror_model
