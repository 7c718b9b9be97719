#include "state_file.h"

#include "esc/base/assert.h"
#include "state_format.h"

namespace esc::replica {

void StateFile::append(std::uint64_t generation, std::uint64_t offset, std::vector<std::byte>& bytes) {
  ESC_ASSERT(idle());
  bytes_.clear();
  bytes_.swap(bytes);
  offset_ = offset;
  if (is_open()) return submit(io::DiskOp::Kind::write);
  path_ = state_file_path(directory_, generation);
  created_ = offset == 0;
  submit(io::DiskOp::Kind::open);
}

void StateFile::close() {
  ESC_ASSERT(idle() && is_open());
  bytes_ = std::vector<std::byte>();
  submit(io::DiskOp::Kind::sync_data);
}

void StateFile::remove(std::uint64_t generation) {
  ESC_ASSERT(idle() && !is_open());
  path_ = state_file_path(directory_, generation);
  submit(io::DiskOp::Kind::remove);
}

void StateFile::submit(io::DiskOp::Kind kind) {
  busy_ = true;
  op_ = io::DiskOp{};
  op_.kind = kind;
  op_.file = file_;
  op_.path = kind == io::DiskOp::Kind::sync_dir ? directory_.c_str() : path_.c_str();
  if (kind == io::DiskOp::Kind::open) op_.flags = {.write = true, .create = true};
  if (kind == io::DiskOp::Kind::write) {
    op_.offset = offset_;
    op_.buffer = bytes_;
  }
  op_.context = this;
  op_.done = [](io::DiskOp& op) { static_cast<StateFile*>(op.context)->on_done(); };
  disk_.submit(op_);
}

void StateFile::on_done() {
  using Kind = io::DiskOp::Kind;
  busy_ = false;
  // no_space is retriable, so any other error takes precedence.
  const bool first = error_ == Errc::ok || error_ == Errc::no_space;
  if (op_.kind != Kind::remove && op_.error != Errc::ok && first) error_ = op_.error;
  if (op_.kind == Kind::open && op_.error == Errc::ok) {
    file_ = op_.file;
    submit(Kind::write);
  } else if (op_.kind == Kind::sync_data) {
    submit(Kind::close);
  } else if (op_.kind == Kind::close) {
    file_ = {};
    if (created_ && error_ == Errc::ok) submit(Kind::sync_dir);
  }
}

}  // namespace esc::replica
