#include "file_saver.h"

#include "esc/base/assert.h"

namespace esc::replica {

void FileSaver::save(const std::string& directory, std::string_view name, void (*done)(void* context, Errc),
                     void* context) {
  ESC_ASSERT(idle());
  busy_ = true;
  error_ = Errc::ok;
  file_ = {};
  directory_ = directory;
  path_ = directory + "/" + std::string(name);
  temporary_ = path_ + ".new";
  done_ = done;
  context_ = context;
  submit(Step::open);
}

void FileSaver::reserve(std::uint64_t bytes) {
  ESC_ASSERT(idle() && !temporary_.empty());
  busy_ = true;
  reserve_bytes_ = bytes;
  file_ = {};
  submit(Step::reserve_open);
}

void FileSaver::submit(Step step) {
  step_ = step;
  op_ = io::DiskOp{};
  op_.file = file_;
  switch (step) {
    case Step::reserve_open:
    case Step::open:
      op_.kind = io::DiskOp::Kind::open;
      op_.path = temporary_.c_str();
      op_.flags = {.write = true, .create = true};
      break;
    case Step::write:
      op_.kind = io::DiskOp::Kind::write;
      op_.buffer = contents_;
      break;
    case Step::truncate:  // a leftover temporary file may be longer
      op_.kind = io::DiskOp::Kind::truncate;
      op_.length = contents_.size();
      break;
    case Step::sync: op_.kind = io::DiskOp::Kind::sync_data; break;
    case Step::reserve:
      op_.kind = io::DiskOp::Kind::allocate;
      op_.length = reserve_bytes_;
      break;
    case Step::reserve_close:
    case Step::close: op_.kind = io::DiskOp::Kind::close; break;
    case Step::rename:
      op_.kind = io::DiskOp::Kind::rename;
      op_.path = temporary_.c_str();
      op_.path2 = path_.c_str();
      break;
    case Step::sync_directory:
      op_.kind = io::DiskOp::Kind::sync_dir;
      op_.path = directory_.c_str();
      break;
  }
  op_.context = this;
  op_.done = [](io::DiskOp& op) { static_cast<FileSaver*>(op.context)->on_step_done(); };
  disk_.submit(op_);
}

// Reserving is best effort and falls back to the current file size. If that fails, the next save needs free
// space.
void FileSaver::on_reserve_step_done() {
  if (step_ == Step::reserve_open && op_.error == Errc::ok) {
    file_ = op_.file;
    return submit(Step::reserve);
  }
  if (step_ == Step::reserve) {
    const bool less = op_.error != Errc::ok && reserve_bytes_ > contents_.size();
    reserve_bytes_ = contents_.size();
    return submit(less ? Step::reserve : Step::reserve_close);
  }
  busy_ = false;
}

void FileSaver::on_step_done() {
  if (step_ >= Step::reserve_open) return on_reserve_step_done();
  if (error_ == Errc::ok) error_ = op_.error;
  const bool ok = error_ == Errc::ok;
  switch (step_) {
    case Step::open:
      if (!ok) return finish(error_);
      file_ = op_.file;
      return submit(Step::write);
    case Step::write: return submit(ok ? Step::truncate : Step::close);
    case Step::truncate: return submit(ok ? Step::sync : Step::close);
    case Step::sync: return submit(Step::close);
    case Step::close: file_ = {}; return ok ? submit(Step::rename) : finish(error_);
    case Step::rename: return ok ? submit(Step::sync_directory) : finish(error_);
    case Step::sync_directory: return finish(error_);
    case Step::reserve_open:
    case Step::reserve:
    case Step::reserve_close: break;
  }
  ESC_UNREACHABLE("step");
}

void FileSaver::finish(Errc code) {
  busy_ = false;
  done_(context_, code);
}

}  // namespace esc::replica
