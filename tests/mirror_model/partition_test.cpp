// Models one partition of a mirror (decision 0071). Either of two nodes leads it, and each node's catalog may
// be old. The worker keeps its position across elections and sends without waiting for responses, so it also
// acts as a stale worker. One delayed request stays in the network and arrives any number of times.
#include "../scale_model/search.h"

namespace esc::mirror_model {
namespace {

using scale_model::small;
using scale_model::Steps;
using scale_model::u8;

// A source record has one base-5 digit for itself and for each earlier record, so it identifies the whole log
// up to its offset. A digit is a leader epoch, or kRestored for a record that reuses epoch 1.
constexpr int kBase = 5;
constexpr int kRestored = 4;
constexpr u8 kFiller = 200;
constexpr u8 kClientRecord = 201;

u8 epoch_of(int record) {
  return small(record % kBase == kRestored ? 1 : record % kBase);
}
int length_of(int log) {
  return log == 0 ? 0 : 1 + length_of(log / kBase);
}
u8 record_at(int log, int offset) {
  return length_of(log) > offset + 1 ? record_at(log / kBase, offset) : small(log);
}

struct Copy {
  enum class Bug : u8 {
    none,
    old_catalog_rewrites_mark,
    client_ignores_mark,
    client_ignores_catalog,
    client_precedes_filler,
    copy_ignores_mark,
    copy_reads_committed_mark,
    index_not_compared,
    end_not_compared,
    previous_epoch_not_compared,
    fail_back_ignores_end,
    copy_precedes_confirmation,
    retention_ignores_mark,
    retention_ignores_catalog,
    epoch_follows_batch,
    rejected_batch_sets_epoch,
    fetch_without_epoch,
    returned_epoch_ignored,
    stop_not_stored
  };
  enum CatalogIndex : u8 { created, promoted, failed_back };  // the topic follows unless it is promoted
  enum class Error : u8 { none, wrong_mark, early_client, early_retention };
  struct Limits {
    u8 catalog = created;
    u8 epochs = 0;
    u8 records = 0;
    bool truncations = false;
  };
  struct Position {
    u8 index = created;  // the catalog index in the mark
    u8 end = 0;
    u8 epoch = 0;  // the source's leader epoch in the mark
  };
  struct Log {  // the state of the partition after an entry of its Raft log
    Position at{};
    u8 writable = 0;
    bool stopped = false;
    bool unconfirmed = false;  // a reverse mirror has not compared the ends yet
    u8 records[5] = {};

    void append(u8 record) { records[at.end++] = record; }
    [[nodiscard]] bool has_local_records() const { return std::ranges::max(records) >= kFiller; }
  };
  struct Request {
    Position expected{};
    u8 record = 0;
  };

  static constexpr const char* kDifferent = "equal offsets hold different records";
  static constexpr const char* kDiverged = "a record is copied after a divergence";
  static constexpr const char* kCopyAfterClient = "a copied record follows a client's record or a gap";
  static constexpr const char* kClientInGap = "a client's record precedes the first writable offset";
  static constexpr const char* kNeedlessStop = "the copy of a healthy source has stopped";
  static constexpr const char* kWrongMark = "a batch is copied under another mark than its sender expects";
  static constexpr const char* kEarlyClient = "a client writes to a partition that follows";
  static constexpr const char* kEarlyRetention = "retention deletes records of a partition that follows";

  Bug bug = Bug::none;
  Limits limits{};
  u8 catalog = created;
  u8 gap = 0;
  u8 views[2] = {};  // the catalog of the leader, and of the other node
  Log logs[3] = {};  // the committed state, and the states after the uncommitted entries
  u8 uncommitted = 0;
  u8 source = 0;
  u8 source_epoch = 1;
  u8 former_source = 0;  // the log of the source's leader before a truncation
  bool truncated = false;
  bool restored = false;
  bool stop_reported = false;
  Position worker{};
  u8 checked_in = 0;  // the source's epoch when the worker checked its position, or 0
  Request delayed{};
  Error error = Error::none;

  [[nodiscard]] const Log& last() const { return logs[uncommitted]; }
  [[nodiscard]] bool has_room(int entries) const { return uncommitted + entries <= 2; }
  [[nodiscard]] bool follows() const { return last().at.index != promoted || views[0] > promoted; }
  Log& add_entry() {
    ++uncommitted;
    return logs[uncommitted] = logs[uncommitted - 1];
  }

  void next(Steps<Copy>& steps) const {
    if (catalog < limits.catalog) ++steps.add("the controller commits catalog index {}", catalog + 1).catalog;
    if (catalog < limits.catalog && catalog == created) {
      Copy& n = steps.add("the controller commits a promotion with a gap");
      n.catalog = promoted;
      n.gap = 1;
    }
    if (views[0] < catalog) ++steps.add("the leader gets the next catalog").views[0];
    if (views[1] < catalog) ++steps.add("the other node gets the next catalog").views[1];
    if (uncommitted > 0) {
      Copy& n = steps.add("an entry commits");
      std::shift_left(n.logs, n.logs + 3, 1);
      n.logs[2] = {};
      --n.uncommitted;
      n.stop_reported = stop_reported || (restored && n.logs[0].stopped);
    }
    Copy& elected = steps.add_fault("the other node is elected without the uncommitted entries");
    std::swap(elected.views[0], elected.views[1]);
    elected.logs[1] = elected.logs[2] = {};
    elected.uncommitted = 0;
    source_steps(steps);
    worker_steps(steps);
    if (has_room(1)) leader_steps(steps);
    if (delayed.record != 0) steps.add("the delayed request arrives").receive(delayed);
  }

  void source_steps(Steps<Copy>& steps) const {
    // The mirror detects a restored source only while that source is shorter than the copy.
    if (length_of(source) < limits.records && (!restored || stop_reported))
      steps.add("the source appends").source = small(source * kBase + (restored ? kRestored : source_epoch));
    if (source_epoch == limits.epochs || restored) return;
    ++steps.add_fault("the source elects a leader that has all records").source_epoch;
    if (!limits.truncations || source == 0) return;
    Copy& n = steps.add_fault("the source elects its former leader, or else one without the last record");
    n.source = truncated ? former_source : small(source / kBase);
    n.former_source = truncated ? 0 : source;
    n.truncated = true;
    ++n.source_epoch;
    if (source_epoch > 1 || logs[0].at.end < length_of(source)) return;
    Copy& older = steps.add_fault("the source is restored from files without the last record");
    older.source /= kBase;
    older.truncated = older.restored = true;
    older.checked_in = 0;
  }

  // Evaluates the response to OffsetForLeaderEpoch, which describes the newest epoch up to the requested one.
  [[nodiscard]] bool source_has_position() const {
    int log = source;
    while (epoch_of(log) > worker.epoch) log /= kBase;
    const bool same_epoch = log == 0 || worker.epoch == source_epoch || epoch_of(log) == worker.epoch;
    return length_of(log) >= worker.end && (same_epoch || bug == Bug::returned_epoch_ignored);
  }

  void worker_steps(Steps<Copy>& steps) const {
    if (logs[0].at.index != promoted && !logs[0].stopped) {
      Copy& n = steps.add("the worker reads its position from the partition");
      n.worker = logs[0].at;
      n.checked_in = 0;
    }
    if (checked_in == 0 || (checked_in != source_epoch && bug != Bug::fetch_without_epoch)) {
      if (source_has_position()) {
        steps.add("the worker finds its position at the source").checked_in = source_epoch;
      } else if (bug == Bug::stop_not_stored) {
        steps.add("the worker stops").stop_reported = restored;
      } else if (has_room(1) && last().at.index == worker.index && !last().stopped) {
        steps.add("the worker writes the stop into the mark").add_entry().stopped = true;
      }
    } else if (worker.end < length_of(source)) {
      const Request request{worker, record_at(source, worker.end)};
      steps.add("the worker sends offset {}", worker.end).advance(request).receive(request);
      steps.add("the worker sends offset {}, which is delayed", worker.end).advance(request).delayed =
          request;
    }
  }

  Copy& advance(const Request& request) {
    ++worker.end;
    worker.epoch = epoch_of(request.record);
    return *this;
  }

  [[nodiscard]] bool accepts(const Request& request) const {
    const Position& expected = request.expected;
    const Position& at = last().at;
    bool same_mark = at.index == expected.index;
    if (bug == Bug::copy_ignores_mark) same_mark = views[0] == expected.index;
    if (bug == Bug::copy_reads_committed_mark) same_mark = logs[0].at.index == expected.index;
    if (bug == Bug::index_not_compared) same_mark = at.index != promoted;
    if (last().stopped || (last().unconfirmed && bug != Bug::copy_precedes_confirmation)) return false;
    // An earlier attempt may have committed the mark with the new epoch, but not the batch.
    return same_mark && (at.end == expected.end || bug == Bug::end_not_compared) &&
           (at.epoch == expected.epoch || at.epoch == epoch_of(request.record) ||
            bug == Bug::previous_epoch_not_compared);
  }

  // The leader appends the mark and the batch in one step, but an election may keep only the first entry.
  void receive(Request request) {
    const u8 epoch = epoch_of(request.record);
    const bool new_epoch = epoch != last().at.epoch;
    if (!has_room(new_epoch ? 2 : 1)) return;
    if (!accepts(request)) {
      if (new_epoch && bug == Bug::rejected_batch_sets_epoch) add_entry().at.epoch = epoch;
      return;
    }
    if (last().at.index != request.expected.index) error = Error::wrong_mark;
    if (new_epoch && bug != Bug::epoch_follows_batch) add_entry().at.epoch = epoch;
    add_entry().append(request.record);
    if (new_epoch && bug == Bug::epoch_follows_batch) add_entry().at.epoch = epoch;
  }

  void leader_steps(Steps<Copy>& steps) const {
    const Log& log = last();
    const u8 view = views[0];
    if (view > log.at.index || (view < log.at.index && bug == Bug::old_catalog_rewrites_mark)) {
      Log& n = steps.add("the leader writes catalog index {} into the mark", view).add_entry();
      n.at.index = view;
      n.writable = view == promoted ? small(log.at.end + gap) : 0;
      n.unconfirmed = view == failed_back && log.at.end > 0;
    }
    if (log.unconfirmed && !log.stopped) {
      Log& n = steps.add("the leader compares its end with that of the source's promotion").add_entry();
      n.unconfirmed = n.stopped = log.has_local_records() && bug != Bug::fail_back_ignores_end;
    }
    const bool in_gap = log.at.end < log.writable;
    if (in_gap) steps.add("the leader appends the filler").add_entry().append(kFiller);
    const auto is_promoted = [&](Bug ignores_mark, Bug ignores_catalog) {
      if (bug == ignores_mark) return view == promoted;
      return log.at.index == promoted && (log.at.index >= view || bug == ignores_catalog);
    };
    if (is_promoted(Bug::client_ignores_mark, Bug::client_ignores_catalog) &&
        (!in_gap || bug == Bug::client_precedes_filler) && std::ranges::max(log.records) != kClientRecord) {
      Copy& n = steps.add("a client writes");
      n.add_entry().append(kClientRecord);
      if (follows()) n.error = Error::early_client;
    }
    if (is_promoted(Bug::retention_ignores_mark, Bug::retention_ignores_catalog) && follows())
      steps.add("retention deletes records").error = Error::early_retention;
  }

  [[nodiscard]] const char* violation() const {
    const Log& log = last();
    for (int offset = 0; offset < log.at.end; ++offset) {
      const u8 record = log.records[offset];
      const u8 previous = offset == 0 ? 0 : log.records[offset - 1];
      if (record == kClientRecord && offset < log.writable) return kClientInGap;
      if (record >= kFiller) continue;
      if (previous >= kFiller) return kCopyAfterClient;
      if (!truncated && (offset >= length_of(source) || record != record_at(source, offset)))
        return kDifferent;
      if (record / kBase != previous) return kDiverged;
    }
    if (log.stopped && !truncated && !log.has_local_records()) return kNeedlessStop;
    constexpr const char* kErrors[] = {nullptr, kWrongMark, kEarlyClient, kEarlyRetention};
    return kErrors[std::to_underlying(error)];
  }
  [[nodiscard]] bool goal() const {
    const Log& log = logs[0];
    const u8 newest = log.at.end == 0 ? 0 : log.records[log.at.end - 1];
    if (log.at.index != limits.catalog) return false;
    return log.at.index == promoted ? newest == kClientRecord : log.stopped || newest == source;
  }
};

// One search with the largest value of every limit would take too long.
constexpr Copy::Limits kSourceFaults{.epochs = 3, .records = 3, .truncations = true};
constexpr Copy::Limits kPromotions{
    .catalog = Copy::failed_back, .epochs = 2, .records = 2, .truncations = true};
constexpr Copy::Limits kHealthySource{.catalog = Copy::failed_back, .epochs = 2, .records = 2};

TEST(MirrorPartitionModel, a_copy_equals_its_source_until_it_stops_or_is_promoted) {
  scale_model::expect_no_violation(Copy{.limits = kSourceFaults}, 62'580);
  scale_model::expect_no_violation(Copy{.limits = kPromotions}, 616'258);
}

TEST(MirrorPartitionModel, each_injected_bug_causes_its_violation) {
  const auto expect = [](Copy::Limits limits, Copy::Bug bug, std::string_view violation) {
    const scale_model::Search<Copy> search(Copy{.bug = bug, .limits = limits});
    EXPECT_EQ(search.violation(), violation) << "bug " << static_cast<int>(bug) << "\n" << search.path();
  };
  using enum Copy::Bug;
  expect(kHealthySource, old_catalog_rewrites_mark, Copy::kClientInGap);
  expect(kHealthySource, client_ignores_mark, Copy::kEarlyClient);
  expect(kHealthySource, client_precedes_filler, Copy::kClientInGap);
  expect(kHealthySource, copy_ignores_mark, Copy::kWrongMark);
  expect(kHealthySource, copy_reads_committed_mark, Copy::kWrongMark);
  expect(kHealthySource, retention_ignores_mark, Copy::kEarlyRetention);
  expect(kHealthySource, client_ignores_catalog, Copy::kEarlyClient);
  expect(kHealthySource, index_not_compared, Copy::kWrongMark);
  expect(kHealthySource, fail_back_ignores_end, Copy::kCopyAfterClient);
  expect(kHealthySource, copy_precedes_confirmation, Copy::kCopyAfterClient);
  expect(kHealthySource, retention_ignores_catalog, Copy::kEarlyRetention);
  expect(kSourceFaults, end_not_compared, Copy::kDifferent);
  expect(kSourceFaults, previous_epoch_not_compared, Copy::kDiverged);
  expect(kSourceFaults, epoch_follows_batch, Copy::kNeedlessStop);
  expect(kHealthySource, rejected_batch_sets_epoch, Copy::kNeedlessStop);
  expect(kSourceFaults, fetch_without_epoch, Copy::kDiverged);
  expect(kSourceFaults, returned_epoch_ignored, Copy::kDiverged);
  expect(kSourceFaults, stop_not_stored, Copy::kDiverged);
}

}  // namespace
}  // namespace esc::mirror_model
