// An incremental compaction of a partition's sealed segments. It has three phases:
//   note   records the newest offset of each key in the uncompacted range, until the key map is full
//   clean  reads all segments up to that point and writes the retained records to new, synced files
//   swap   replaces the old segments in memory; the next checkpoint makes this permanent
//
// After a crash, recovery keeps the files that the checkpoint references and deletes the other set.
//
// A compaction runs on the partition's core. It holds one read buffer and a BatchCleaner with its key map.
#pragma once

#include <memory>
#include <vector>

#include "batch_cleaner.h"
#include "log_parts.h"

namespace esc::store {

class Compaction {
 public:
  // Returns whether `rules` call for a compaction now.
  [[nodiscard]] static bool due(const SegmentList& row, const CompactionRules& rules, WallMs now_ms);
  // Starts a compaction and stores it in `place`. It resets `place` when it ends, possibly inside this call.
  static void start(std::unique_ptr<Compaction>& place, LogParts& log, CompactOp& op);
  ~Compaction();
  void go_on();   // resumes after CompactOp::slice
  void cancel();  // may destroy this object before it returns

 private:
  // The number and size of the oldest segments that are eligible for compaction.
  struct Range {
    std::size_t segments = 0;
    std::uint64_t bytes = 0;
    std::uint64_t dirty_bytes = 0;
    WallMs dirty_since = -1;  // earliest first timestamp of an uncompacted segment, or -1
  };
  enum class Phase : std::uint8_t { note, clean };
  using Step = void (Compaction::*)();

  Compaction(std::unique_ptr<Compaction>& place, LogParts& log, CompactOp& op);
  [[nodiscard]] static Range range(const SegmentList& row, const CompactionRules& rules, WallMs now_ms);
  void begin();
  void begin_phase(Phase phase);
  void next_chunk();
  void next_source();
  void read();
  void arrived();
  [[nodiscard]] bool walk(ByteView bytes, std::uint64_t& at);
  void damaged(std::uint64_t at, const char* what);
  void chunk_done();
  void write();
  void write_acquired();
  void written();
  void add_to_output();
  void open_output(Offset base);
  void sync_output(Step next);
  void output_full();
  void synced();
  void end_outputs();
  void sync_directory();
  void swap();
  void finish(Errc code);
  void disk(Step next);
  void acquire(Segment& segment, Step next);
  [[nodiscard]] bool output_failed(const char* what);
  [[nodiscard]] io::DiskOp& disk_op() { return op_.state.disk; }
  [[nodiscard]] Segment& source() { return *sources_[source_]; }
  [[nodiscard]] Segment& output() { return *outputs_.back(); }

  std::unique_ptr<Compaction>& place_;
  LogParts& log_;
  CompactOp& op_;
  std::unique_ptr<BatchCleaner> cleaner_;
  std::vector<Segment*> sources_;  // pinned by Remover::use(), so they stay valid if dropped
  std::vector<std::unique_ptr<Segment>> outputs_;
  std::uint32_t generation_ = 0;
  Phase phase_ = Phase::note;
  bool map_full_ = false;
  bool waiting_ = false;  // for go_on()
  bool cancelled_ = false;
  Step step_ = nullptr;
  Segment* acquiring_ = nullptr;

  std::size_t source_ = 0;
  std::uint64_t position_ = 0;  // in the source
  Offset expected_;
  std::vector<std::byte> buffer_;
  std::uint64_t slice_bytes_ = 0;

  ByteView ready_;  // to be written
  std::size_t write_bytes_ = 0;
  std::uint64_t unsynced_ = 0;
  Step after_sync_ = nullptr;
};

}  // namespace esc::store
