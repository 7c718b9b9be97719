// The implementation of wal::Log. It writes frames to the active segment, delivers completions in order and
// takes new segments from a SegmentPool. Opening and recovery are in open.cpp.
#pragma once

#include <cstdint>
#include <vector>

#include "aligned_memory.h"
#include "esc/io/clock.h"
#include "esc/io/disk.h"
#include "esc/logfmt/frame.h"
#include "esc/wal/log.h"
#include "frame_index.h"
#include "live_bytes.h"
#include "segment.h"
#include "segment_pool.h"

namespace esc::wal {

inline constexpr std::uint32_t kDepthMax = 8;
inline constexpr std::uint64_t kSegmentBytesMin = 64 * kKiB;

class LogFile final : public Log {
 public:
  // The initial state, produced by recovery or by creating a new WAL.
  struct Start {
    SegmentPool::Start pool{};
    std::vector<Segment> live{};  // the last one is active
    std::vector<Segment> spares{};
    std::vector<Segment> released{};
    logfmt::FrameHeader last{};  // lsn 0 when the log is empty
    LiveBytes live_bytes;
    std::vector<FrameRecord> frames{};  // entries that can be read back, in order
    std::size_t frames_max = 0;
    Index last_index{};  // the next entry follows this index
    Index commit{};
  };
  LogFile(io::Disk& disk, io::Files& files, io::Clock& clock, const Options& options, Start start);
  ~LogFile() override;
  LogFile(const LogFile&) = delete;
  LogFile& operator=(const LogFile&) = delete;

  bool can_write(std::uint32_t frame_bytes) const override;
  const Options& options() const override { return options_; }
  void write(FrameWrite& frame) override;
  Index last_index() const override { return reset_write_.waiting ? reset_write_.index : last_index_; }
  void discard_from(Index first) override;
  void set_commit(Index commit) override;
  void set_replicated(bool replicated) override { replicated_ = replicated; }
  std::uint32_t frame_bytes_max() const override { return logfmt::frame_bytes(logfmt::kPayloadBytesMax); }
  void save_hard_state(const HardState& state, void (*done)(void* context, Errc), void* context) override;
  void reset(Index index, Term term, void (*done)(void* context, Errc), void* context) override;
  Index first_available() const override;
  bool has(Index index) const override;
  Term term_at(Index index) const override;
  void read(EntryRead& read) override;
  Space space() const override;
  Errc failure() const override { return failure_; }
  Lsn durable_lsn() const override { return Lsn{durable_lsn_}; }
  std::uint32_t in_flight() const override { return in_flight_; }
  std::uint64_t live_bytes() const override { return live_bytes_.bytes(); }
  void release_through(Index index) override;
  std::uint32_t do_work(Nanos now) override;
  void on_writable(void (*notify)(void* context), void* context) override;
  const Stats& stats() const override;
  bool idle() const override { return in_flight_ == 0 && reads_ == 0 && pool_.idle(); }

 private:
  // One frame in flight.
  struct Slot {
    io::DiskOp op;
    LogFile* log = nullptr;
    FrameWrite* frame = nullptr;   // null for a control frame
    std::byte* control = nullptr;  // memory of a control frame
    std::uint64_t lsn = 0;
    std::uint64_t covers = 0;  // durable_lsn in its header
    Index commit;              // commit_index in its header
    logfmt::FrameKind kind = logfmt::FrameKind::none;
    bool syncing = false;
    bool complete = false;
  };
  struct HardStateWrite {
    HardState state;
    void (*done)(void* context, Errc) = nullptr;
    void* context = nullptr;
    bool waiting = false;  // not in a frame yet
  };
  struct ResetWrite {
    Index index;
    Term term;
    void (*done)(void* context, Errc) = nullptr;
    void* context = nullptr;
    bool waiting = false;  // not in a frame yet
  };

  [[nodiscard]] bool fits(std::uint64_t bytes) const;
  [[nodiscard]] bool control_fits() const { return fits(kBlockBytes); }
  Slot& slot_of(std::uint64_t lsn) {
    ESC_ASSERT(options_.depth > 0);
    return slots_[lsn % options_.depth];
  }
  void append(logfmt::FrameHeader& header, std::byte* bytes, FrameWrite* frame);
  void append_control(logfmt::FrameKind kind);
  void make_room(std::uint64_t frame_bytes);
  std::uint32_t pass_small_spare();
  static void on_op_done(io::DiskOp& op);
  void deliver();
  void finish(Slot& slot, Errc result);
  void try_control();
  void try_hard_state();
  void try_reset();
  void supersede_from(Index first);
  [[nodiscard]] Index commit_to_record() const;
  [[nodiscard]] bool watermark_due() const;
  [[nodiscard]] Nanos watermark_at() const;
  bool fail_waiting();
  std::uint32_t write_idle_watermark(Nanos now);
  [[nodiscard]] Index last_of(std::uint64_t position) const;
  void reject(EntryRead& read, Errc why);
  std::uint32_t finish_rejected();
  static void on_read_done(io::DiskOp& op);
  void finish_read(EntryRead& read);
  bool take_frame(EntryRead& read, std::uint64_t position, std::size_t& begin);
  [[nodiscard]] std::string place(std::uint64_t generation, std::uint64_t position);
  void recycle();
  void arm_wake_up(Nanos now);
  void notify_if_changed();

  io::Disk& disk_;
  io::Files& files_;
  io::Clock& clock_;
  Options options_;
  logfmt::LogIdentity identity_;
  std::uint32_t epoch_;
  bool direct_;
  SegmentPool pool_;
  SegmentQueue live_;
  AlignedMemory control_memory_;
  std::vector<Slot> slots_;
  LiveBytes live_bytes_;
  FrameIndex index_;
  std::uint64_t reserve_bytes_;

  std::uint64_t next_lsn_;
  std::uint64_t durable_lsn_;
  std::uint32_t previous_crc_;
  std::uint64_t covered_lsn_;       // highest watermark in a durable frame
  std::uint64_t last_content_lsn_;  // newest frame that a watermark should cover
  std::uint64_t last_local_lsn_;    // newest frame that other replicas may be unable to restore
  bool replicated_ = false;
  HardState hard_state_;
  HardStateWrite hard_state_write_;
  ResetWrite reset_write_;
  Index released_;
  Index last_index_;                   // last index, taking discard_from() into account
  Index written_last_;                 // last index in the submitted frames
  std::uint64_t superseding_lsn_ = 0;  // newest frame that superseded earlier entries
  Index commit_;                       // the value passed to set_commit()
  Index recorded_commit_;              // highest in any sealed frame
  Index covered_commit_;               // highest in a durable frame
  std::uint32_t reads_ = 0;            // pending reads
  EntryRead* rejected_ = nullptr;      // list of pending reads that failed without I/O
  // The space needed by the frame that can_write() last rejected for lack of room, or 0. If it is nonzero,
  // the next segment is needed now, even if the active one is mostly empty.
  mutable std::uint64_t waiting_bytes_ = 0;
  std::uint32_t in_flight_ = 0;
  Errc failure_ = Errc::ok;
  bool delivering_errors_ = false;
  Nanos last_activity_ = 0;
  io::Timer timer_;
  Space last_space_ = Space::ok;
  bool last_had_spare_ = true;
  void (*notify_)(void* context) = nullptr;
  void* notify_context_ = nullptr;
  mutable Stats stats_;
};

}  // namespace esc::wal
