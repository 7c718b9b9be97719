#include "id_file_reader.h"

#include <utility>

#include "esc/base/assert.h"
#include "esc/dedup/generation.h"

namespace esc::replica {

void IdFileReader::read(Read read) {
  ESC_ASSERT(idle());
  read_ = std::move(read);
  file_ = {};
  bytes_ = 0;
  submit(io::DiskOp::Kind::open);
}

void IdFileReader::submit(io::DiskOp::Kind kind) {
  op_ = io::DiskOp{};
  op_.kind = kind;
  op_.file = file_;
  if (kind == io::DiskOp::Kind::open) {
    op_.path = read_.path.c_str();
    op_.flags = {.write = read_.sync};
  } else if (kind == io::DiskOp::Kind::read) {
    op_.offset = std::uint64_t{read_.position} * dedup::kEntryBytes;
    op_.buffer = read_.buffer;
  }
  op_.context = this;
  op_.done = [](io::DiskOp& op) { static_cast<IdFileReader*>(op.context)->on_step(); };
  disk_.submit(op_);
}

void IdFileReader::on_step() {
  using Kind = io::DiskOp::Kind;
  const bool ok = op_.error == Errc::ok;
  switch (op_.kind) {
    case Kind::open:
      if (!ok) break;
      file_ = op_.file;
      return submit(read_.sync ? Kind::sync_data : Kind::read);
    case Kind::sync_data: return submit(ok ? Kind::read : Kind::close);
    case Kind::read:
      if (ok) bytes_ = op_.transferred / dedup::kEntryBytes * dedup::kEntryBytes;
      return submit(Kind::close);
    default: break;
  }
  std::exchange(read_.done, nullptr)(read_.buffer.first(bytes_));
}

}  // namespace esc::replica
