// The local Raft log. It connects the in-memory frames (runs of entries, see FrameRing), the WAL and
// raft::Core.
//
//   append() -> open frame -> seal() -> WAL -> durable -> raft::Core -> Owner::on_commit()
//   receive() ----^              '----> PeerSender reads the same frames
//
// This class does not apply entries. It passes the remaining effects of raft::Core to the Owner in a fixed
// order. The Owner may call back into this class.
//
// Threading: the Raft group's CPU core. Memory: entries live in the ring. Errors: a failed write is fatal
// (RaftGroupContext::fail).
#pragma once

#include <expected>
#include <memory>
#include <optional>

#include "../partitions/tail_cache.h"
#include "../raft_group_context.h"
#include "esc/logfmt/entry.h"
#include "esc/raft/core.h"
#include "esc/replica/frame_ring.h"
#include "esc/wal/log.h"
#include "frame_timing.h"

namespace esc::replica {

class ReplicatedLog {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    virtual void send(const raft::Message& message) = 0;
    virtual void on_leadership(const raft::LeadershipChange& change) = 0;
    virtual void on_configuration(const raft::ConfigurationEntry& entry) = 0;
    virtual void on_commit(Index index) = 0;
    virtual void on_transfer_ended(bool done) = 0;
    virtual void on_peer_regressed(NodeId peer) = 0;
    virtual void on_contradiction(const raft::Contradiction& contradiction) = 0;
    virtual void on_snapshot_wanted(const raft::SnapshotRequest& request) = 0;
    virtual void on_read_response(const raft::ReadResult& answer) = 0;
    // Returns the last applied index.
    [[nodiscard]] virtual Index applied_through() const = 0;
    // Returns the number of the oldest frame that is being sent to a peer, or UINT64_MAX if there is none.
    [[nodiscard]] virtual std::uint64_t pinned_frame() const = 0;
  };

  ReplicatedLog(RaftGroupContext& context, FrameRing& ring, TailCache& tail_cache, Owner& owner)
      : context_(context), ring_(ring), tail_cache_(tail_cache), owner_(owner) {}

  [[nodiscard]] const raft::Core& core() const { return *core_; }
  [[nodiscard]] const wal::Log& wal() const { return *wal_; }
  [[nodiscard]] Term term() const { return core_->term(); }
  [[nodiscard]] const FrameTiming& timing() const { return timing_; }

  // --- appending on the leader ---

  // Returns true if an entry of this size is allowed.
  [[nodiscard]] bool takes(std::uint64_t body_bytes) const;
  // allocate() reserves an entry in the open frame, or returns busy if the ring is full. The caller writes
  // the body and calls finish(). An allocation with For::producers must leave part of the ring free. Commands
  // that delete data can therefore still be appended when there is no room for producers' batches.
  enum class For : std::uint8_t { commands, producers };
  [[nodiscard]] std::expected<FrameRing::Allocation, Errc> allocate(std::uint32_t body_bytes, For whom);
  Index finish(const FrameRing::Allocation& allocation, logfmt::EntryKind kind, PartitionId partition,
               std::uint32_t body_bytes);
  [[nodiscard]] std::expected<Index, Errc> append(logfmt::EntryKind kind, PartitionId partition,
                                                  ByteView body);
  // Adds `events` to the number of records in the open frame. The frame is written when that number reaches a
  // threshold.
  void count_events(std::uint32_t events) { open_events_ += events; }
  // Closes the open frame and proposes it as one unit, so that messages to peers end at frame boundaries.
  // Returns false if a leadership transfer blocks proposals.
  bool seal();
  // Discards the open frame unless it has been proposed.
  void drop_open();

  // --- inputs to raft::Core ---

  void tick(Nanos now);
  // Handles a Raft message. `payload` holds the entries of an AppendEntries. The caller must have validated
  // them and checked room_for().
  void receive(const raft::Message& message, ByteView payload);
  void peer_connected(NodeId peer);
  void peer_unreachable(NodeId peer);
  void report_progress();
  [[nodiscard]] std::expected<Index, Errc> change_members(const raft::ConfigurationChange& change);
  // Transfers leadership to `to`, or to the most up-to-date member if `to` is 0. Returns false if there is no
  // candidate.
  bool transfer_leadership(NodeId to);
  [[nodiscard]] std::expected<void, Errc> read_index(std::uint64_t request);
  void set_electable(bool electable) { core_->set_electable(electable); }
  void hurry_election() { core_->hurry_election(); }
  [[nodiscard]] bool learn_commit(Index index, Term term);
  void applied(Index index) {
    if (core_ != nullptr) core_->applied(index);
  }
  void snapshot_ended(const raft::SnapshotDone& done);
  // Bootstraps the Raft group with its initial members.
  void found(const raft::Configuration& members);

  // --- ring space ---

  // Returns true if a message's entries, all of `term`, can be stored. Reclaims frames if necessary.
  [[nodiscard]] bool room_for(ByteView entries, std::uint32_t count, Term term, Term leader_term);
  // Returns free ring memory in which a follower can assemble the entries of a message, or null. receive()
  // then does not copy them. The memory is valid until any other entry is appended.
  [[nodiscard]] std::byte* memory_for(std::uint32_t payload_bytes);
  // Returns the receive window of a follower. It assumes that the disk has space for the committed entries.
  [[nodiscard]] raft::Window window();
  // Returns true if the ring has room for the no-op that a new leader must append immediately.
  [[nodiscard]] bool has_room_to_lead();
  // Drops the oldest frames until the requested space is free or the next frame is still needed.
  void reclaim(std::uint64_t bytes_wanted, std::uint64_t entries_wanted = 0, std::uint64_t frames_wanted = 0);
  // Reclaims heap-allocated frames even if the ring has free space.
  void reclaim_apart();
  // Returns true if an oversized entry of `entry_bytes` may get a heap-allocated frame. Together with the
  // existing ones, the frame must not exceed the ring's capacity or twice its own size, whichever is larger.
  [[nodiscard]] bool has_room_apart(std::uint64_t entry_bytes);

  // --- WAL writes ---

  // Runs the WAL's background work. Call submit() afterward to write frames.
  std::uint32_t do_disk_work(Nanos now);
  std::uint32_t submit(Nanos now);
  [[nodiscard]] Nanos next_deadline() const;
  // Returns true if a frame is queued or the hard state is being saved.
  [[nodiscard]] bool writing() const { return ring_.has_queued() || hard_state_saving_.has_value(); }
  // Returns true while the WAL is being reset after a snapshot.
  [[nodiscard]] bool resetting() const { return resetting_; }
  [[nodiscard]] std::uint64_t bytes_written() const { return bytes_written_; }
  [[nodiscard]] bool disk_is_short() const { return wal_->space() == wal::Space::low; }
  void set_commit(Index index) {
    if (wal_ != nullptr) wal_->set_commit(index);
  }
  // Releases the entries up to `index`, which a checkpoint covers.
  void release_through(Index index);
  // Returns the WAL for reading entries that have left the ring.
  [[nodiscard]] wal::Log& reader() { return *wal_; }

  // --- recovery -----------------------------------------------------------------------------------------

  void open(std::unique_ptr<wal::Log> wal) { wal_ = std::move(wal); }
  void start(const raft::Restored& restored);
  // Copies a WAL entry into the ring, or into a heap-allocated frame if the ring has no room. `bytes_left` is
  // the size of the WAL frame from this entry on.
  void replay(const logfmt::EntryView& entry, Term term, std::uint64_t bytes_left);
  void end_replayed_frame();
  // Resets a WAL that is older than the checkpoint, so that it continues after `index`.
  void begin_behind(Index index, Term term);

 private:
  struct PendingHardState {
    raft::HardState state;
    raft::WriteMark mark;
  };

  [[nodiscard]] std::expected<FrameRing::Allocation, Errc> allocate_on_heap(std::uint32_t body_bytes);
  Index fill(const FrameRing::Allocation& allocation, logfmt::EntryKind kind, PartitionId partition,
             std::uint32_t body_bytes, Index index);
  void note_opened();
  void note_time(IndexTimes& times, const Frame& frame, Nanos time);
  [[nodiscard]] bool fits_in_ring(ByteView entries, std::uint32_t count, Term term);
  [[nodiscard]] bool waits_for_commit();
  [[nodiscard]] bool reserve_descriptors(std::uint32_t count);
  [[nodiscard]] bool has_bytes_for(std::uint64_t bytes) const;
  bool reclaim_oldest(std::uint64_t limit);
  [[nodiscard]] bool open_frame_is_due(Nanos now) const;

  void handle_effects(ByteView received = {});
  void write(const raft::LogWrite& write, const raft::WriteMark& mark, ByteView received);
  void write_own(const raft::LogWrite& write, const raft::WriteMark& mark, logfmt::EntryKind kind,
                 ByteView body);
  void write_received(const raft::LogWrite& write, const raft::WriteMark& mark, ByteView received);
  void copy_entry(const logfmt::EntryView& entry, Term term, const raft::WriteMark& mark,
                  std::uint64_t bytes_left);
  void reset(const raft::LogWrite& write, const raft::WriteMark& mark);

  [[nodiscard]] bool fault_is_due();
  static void on_frame_written(wal::FrameWrite& write, Errc code);
  void save_hard_state(const PendingHardState& pending);
  static void on_hard_state_saved(void* context, Errc code);
  static void on_reset_saved(void* context, Errc code);
  void fail_write(std::string_view doing, Errc code) const;

  RaftGroupContext& context_;
  FrameRing& ring_;
  TailCache& tail_cache_;
  Owner& owner_;
  std::unique_ptr<wal::Log> wal_;
  std::unique_ptr<raft::Core> core_;
  raft::Effects effects_;
  bool core_has_more_ = false;
  Nanos open_since_ = 0;  // when the open frame was opened
  std::uint32_t open_events_ = 0;
  std::uint64_t bytes_written_ = 0;
  // Only one hard state (term and vote) is saved at a time. A hard state that arrives during a save waits in
  // hard_state_waiting_, where it replaces any earlier value.
  std::optional<PendingHardState> hard_state_saving_;
  std::optional<PendingHardState> hard_state_waiting_;
  raft::WriteMark reset_mark_;
  bool resetting_ = false;
  FrameTiming timing_;
};

}  // namespace esc::replica
