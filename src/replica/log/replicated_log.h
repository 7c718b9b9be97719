// A group's log on this node: the frames in memory, the write-ahead log on disk, and the consensus core that
// says which entries there are. Private to the group.
//
//   append() -> open frame -> seal() -> write-ahead log -> durable -> core -> Owner::on_commit()
//   receive() ----^              '----> senders read the same frames
//
// Nothing here knows what entries mean. What the core wants done elsewhere goes to the owner, in an order
// that matters; the owner may call back.
//
// Threading: the group's core. Memory: the ring's. Errors: a failed write is final, see
// RaftGroupContext::fail.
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
    // Up to where entries are carried out.
    [[nodiscard]] virtual Index was_applied() const = 0;
    // The oldest frame that a send still reads, UINT64_MAX when none.
    [[nodiscard]] virtual std::uint64_t pinned_frame() const = 0;
  };

  ReplicatedLog(RaftGroupContext& context, FrameRing& ring, TailCache& tail_cache, Owner& owner)
      : context_(context), ring_(ring), tail_cache_(tail_cache), owner_(owner) {}

  [[nodiscard]] const raft::Core& core() const { return *core_; }
  [[nodiscard]] const wal::Log& wal() const { return *wal_; }
  [[nodiscard]] Term term() const { return core_->term(); }

  // --- a leader's entries --------------------------------------------------------------------------

  // Whether an entry can be as long.
  [[nodiscard]] bool takes(std::uint64_t body_bytes) const;
  // Room for an entry of the open frame, whose body is the caller's to fill before finish(). Producers leave
  // some for commands, so that deletes can free space when producers are refused. busy: the ring is full.
  enum class For : std::uint8_t { commands, producers };
  [[nodiscard]] std::expected<FrameRing::Allocation, Errc> allocate(std::uint32_t body_bytes, For whom);
  Index finish(const FrameRing::Allocation& allocation, logfmt::EntryKind kind, PartitionId partition,
               std::uint32_t body_bytes);
  [[nodiscard]] std::expected<Index, Errc> append(logfmt::EntryKind kind, PartitionId partition,
                                                  ByteView body);
  // The last entry holds so many events: the open frame is worth a write of its own sooner.
  void count_events(std::uint32_t events) { open_events_ += events; }
  // The open frame becomes a proposal: one per frame, so that messages to peers end where frames end. False:
  // the core takes none at the moment, since leadership is being handed over.
  bool seal();
  // What was not proposed is given up.
  void drop_open();

  // --- the core -------------------------------------------------------------------------------------

  void tick(Nanos now);
  // `payload`: the entries of an AppendEntries, well-formed, for which there is room.
  void receive(const raft::Message& message, ByteView payload);
  void peer_connected(NodeId peer);
  void peer_unreachable(NodeId peer);
  [[nodiscard]] std::expected<Index, Errc> change_members(const raft::ConfigurationChange& change);
  // 0: to whoever has the longest log. False: there is nobody.
  bool transfer_leadership(NodeId to);
  [[nodiscard]] std::expected<void, Errc> read_index(std::uint64_t request);
  void set_electable(bool electable) { core_->set_electable(electable); }
  void applied(Index index) {
    if (core_ != nullptr) core_->applied(index);
  }
  void snapshot_ended(const raft::SnapshotDone& done);
  // Its members before the first entry: the cluster begins.
  void found(const raft::Configuration& members);

  // --- memory ----------------------------------------------------------------------------------------

  // Whether the entries of a message, of one term, can be taken now, after dropping what nobody needs.
  [[nodiscard]] bool room_for(ByteView entries, std::uint32_t count, Term term);
  // Whoever wins an election writes an entry at once, in a frame of its own.
  [[nodiscard]] bool has_room_to_lead();
  // Drops the oldest frames until what is wanted is free, or the next one is still needed.
  void reclaim(std::uint64_t bytes_wanted, std::uint64_t entries_wanted = 0, std::uint64_t frames_wanted = 0);
  // The memory of frames apart is needed elsewhere, whatever the ring has left.
  void reclaim_apart();
  // Of entries that are longer than a frame of the ring, two have room at any time, or as many as fill it.
  [[nodiscard]] bool has_room_apart(std::uint64_t entry_bytes);

  // --- the disk ---------------------------------------------------------------------------------------

  // Background work of the log on disk, then submit().
  std::uint32_t do_disk_work(Nanos now);
  std::uint32_t submit(Nanos now);
  [[nodiscard]] Nanos next_deadline() const;
  // A frame or a hard state is on its way to the disk.
  [[nodiscard]] bool writing() const { return ring_.has_queued() || hard_state_saving_.has_value(); }
  // The disk has forgotten a log that a snapshot has replaced, or is about to.
  [[nodiscard]] bool resetting() const { return resetting_; }
  [[nodiscard]] std::uint64_t bytes_written() const { return bytes_written_; }
  [[nodiscard]] bool disk_is_short() const { return wal_->space() == wal::Space::low; }
  void set_commit(Index index) {
    if (wal_ != nullptr) wal_->set_commit(index);
  }
  // A checkpoint covers everything up to `index`.
  void release_through(Index index);
  // For what has left the memory. Reading changes nothing.
  [[nodiscard]] wal::Log& reader() { return *wal_; }

  // --- recovery -----------------------------------------------------------------------------------------

  void open(std::unique_ptr<wal::Log> wal) { wal_ = std::move(wal); }
  void start(const raft::Restored& restored);
  // An entry of the disk, as it was; apart when it is that long, or the ring is smaller than it was.
  void replay(const logfmt::EntryView& entry, Term term, bool apart);
  void end_replayed_frame();
  // What is on disk is older than the checkpoint: the log goes on behind that.
  void begin_behind(Index index, Term term);

 private:
  struct PendingHardState {
    raft::HardState state;
    raft::WriteMark mark;
  };

  [[nodiscard]] std::expected<FrameRing::Allocation, Errc> allocate_apart(std::uint32_t body_bytes);
  Index fill(const FrameRing::Allocation& allocation, logfmt::EntryKind kind, PartitionId partition,
             std::uint32_t body_bytes, Index index);
  void note_opened();
  [[nodiscard]] bool has_room_beside(std::uint64_t bytes, std::uint32_t count) const;
  [[nodiscard]] bool has_bytes_for(std::uint64_t bytes) const;
  [[nodiscard]] bool is_stuck() const;
  [[nodiscard]] bool leaves_room_to_lead();
  bool reclaim_oldest(std::uint64_t limit);
  [[nodiscard]] bool open_frame_is_due(Nanos now) const;

  void handle_effects(ByteView received = {});
  void write(const raft::LogWrite& write, const raft::WriteMark& mark, ByteView received);
  void write_own(const raft::LogWrite& write, const raft::WriteMark& mark, logfmt::EntryKind kind,
                 ByteView body);
  void write_received(const raft::LogWrite& write, const raft::WriteMark& mark, ByteView received);
  void copy_entry(const logfmt::EntryView& entry, Term term, const raft::WriteMark& mark, bool apart);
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
  Nanos open_since_ = 0;  // the open frame
  std::uint32_t open_events_ = 0;
  std::uint64_t bytes_written_ = 0;
  // One save at a time; a newer hard state meanwhile waits, and replaces one that waits.
  std::optional<PendingHardState> hard_state_saving_;
  std::optional<PendingHardState> hard_state_waiting_;
  raft::WriteMark reset_mark_;
  bool resetting_ = false;
};

}  // namespace esc::replica
