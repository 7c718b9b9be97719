#include "remover.h"

#include <algorithm>
#include <utility>

#include "esc/base/assert.h"

namespace esc::store {

void Remover::leave(Segment& segment) {
  ESC_ASSERT(segment.users > 0);
  --segment.users;
  if (segment.users == 0 && segment.released) next();
}

void Remover::drop(std::unique_ptr<Segment> segment) {
  dropped_.push_back(std::move(segment));
}

void Remover::drop_all(std::vector<std::unique_ptr<Segment>>& segments) {
  for (auto& segment : segments) drop(std::move(segment));
  segments.clear();
}

void Remover::drop_unnamed(std::unique_ptr<Segment> segment) {
  segment->released = true;
  drop(std::move(segment));
  next();
}

void Remover::drop_old(SegmentList& row, bool last_too) {
  std::size_t dropped = 0;
  const std::size_t kept = last_too ? 0 : 1;
  while (dropped + kept < row.segments.size() && row.segments[dropped]->next <= row.log_start) {
    row.bytes -= row.segments[dropped]->bytes;
    row.segments[dropped]->tail.reset();
    drop(std::move(row.segments[dropped]));
    ++dropped;
  }
  row.segments.erase(row.segments.begin(), row.segments.begin() + static_cast<std::ptrdiff_t>(dropped));
}

void Remover::begin_checkpoint() {
  for (auto& segment : dropped_) segment->unnamed = true;
}

void Remover::checkpoint_durable() {
  for (auto& segment : dropped_) segment->released |= segment->unnamed;
  next();
}

bool Remover::awaits_checkpoint() const {
  return std::any_of(dropped_.begin(), dropped_.end(),
                     [](const auto& segment) { return !segment->released; });
}

void Remover::drop_passed(const SegmentList& row) {
  const auto passed = [&row](const SegmentName& name) { return name.base < row.next; };
  for (const SegmentName& name : expected_) {
    const auto same = [&name](const auto& segment) { return segment->file.name == name; };
    if (!passed(name) || std::any_of(row.segments.begin(), row.segments.end(), same)) continue;
    drop_unnamed(files_.new_segment(name, 0));
  }
  std::erase_if(expected_, passed);
}

void Remover::finish(SyncOp& op) {
  ESC_ASSERT(finish_ == nullptr);
  finish_ = &op;
  for (auto* names : {&orphans_, &expected_}) {
    for (const SegmentName& name : *names) drop(files_.new_segment(name, 0));
    names->clear();
  }
  for (auto& segment : dropped_) segment->released = true;
  next();
}

void Remover::next() {
  if (busy()) return;
  const auto found = std::find_if(dropped_.begin(), dropped_.end(), [](const auto& segment) {
    return segment->released && segment->users == 0;
  });
  if (found == dropped_.end()) {
    if (finish_ == nullptr || !dropped_.empty()) return;
    SyncOp& op = *std::exchange(finish_, nullptr);
    op.done(op, Errc::ok);  // may delete this object
    return;
  }
  removal_ = std::make_unique<Removal>();
  removal_->segment = found->get();
  removal_->waiter.context = this;
  removal_->waiter.ready = [](detail::FileWaiter& waiter, Errc, int) {
    static_cast<Remover*>(waiter.context)->close();
  };
  close();
}

// Closes both descriptors. Runs again each time a close completes.
void Remover::close() {
  FileCache& cache = files_.resources.files();
  if (!cache.close(removal_->segment->file, removal_->waiter) ||
      !cache.close(removal_->segment->direct_file, removal_->waiter))
    return;
  open_to_punch();
}

// Frees a large file's space in steps. If hole punching fails, the unlink frees the rest at once.
void Remover::open_to_punch() {
  if (removal_->segment->bytes <= files_.options.punch_bytes) return remove_log_file();
  removal_->path = removal_->segment->path(".log");
  removal_->op = io::DiskOp{};
  removal_->op.path = removal_->path.c_str();
  removal_->op.flags = {.write = true};
  submit<&Remover::opened_to_punch>(io::DiskOp::Kind::open);
}

void Remover::opened_to_punch() {
  if (removal_->op.error != Errc::ok) return remove_log_file();
  punch();
}

void Remover::punch() {
  removal_->punched_bytes += removal_->op.length;
  const bool rejected = removal_->op.error != Errc::ok;
  if (rejected || removal_->punched_bytes >= removal_->segment->bytes)
    return submit<&Remover::remove_log_file>(io::DiskOp::Kind::close);
  removal_->op.offset = removal_->punched_bytes;
  removal_->op.length = files_.options.punch_bytes;
  submit<&Remover::punch>(io::DiskOp::Kind::punch);
}

void Remover::remove_log_file() {
  removal_->path = removal_->segment->path(".log");
  removal_->op = io::DiskOp{};
  removal_->op.path = removal_->path.c_str();
  submit<&Remover::remove_index_file>(io::DiskOp::Kind::remove);
}

void Remover::remove_index_file() {
  if (removal_->op.error != Errc::ok && removal_->op.error != Errc::not_found) {
    // Costs space only; the next start tries again.
    files_.last_error =
        removal_->path + " cannot be removed (errno " + std::to_string(removal_->op.os_error) + ")";
  }
  removal_->path = removal_->segment->path(".index");
  removal_->op = io::DiskOp{};
  removal_->op.path = removal_->path.c_str();
  submit<&Remover::removed>(io::DiskOp::Kind::remove);
}

void Remover::removed() {
  std::erase_if(dropped_, [this](const auto& segment) { return segment.get() == removal_->segment; });
  removal_.reset();
  next();
}

template <auto Next>
void Remover::submit(io::DiskOp::Kind kind) {
  removal_->op.kind = kind;
  files_.submit<Next>(removal_->op, *this);
}

}  // namespace esc::store
