// Syncs the written files of a partition log and then saves its indexes. It runs on the partition's core as
// part of a checkpoint, one sync at a time.
#pragma once

#include <string>
#include <vector>

#include "log_parts.h"

namespace esc::store {

class Syncer {
 public:
  explicit Syncer(LogParts& log) : log_(log) {}

  void sync(SyncOp& op);
  [[nodiscard]] bool busy() const { return op_ != nullptr; }

 private:
  void next();
  void opened(Errc error, int os_error);
  void synced();
  void sync_directory();
  void directory_synced();
  void save_indexes();
  void save_index(Segment& segment);
  void index_opened();
  void index_written();
  void index_closed();
  void finish(Errc error);

  LogParts& log_;
  SyncOp* op_ = nullptr;
  Segment* segment_ = nullptr;
  CachedFile* file_ = nullptr;  // the file being synced
  std::string path_;
  std::vector<std::byte> index_image_;
  Errc index_error_ = Errc::ok;
  int index_os_error_ = 0;
};

}  // namespace esc::store
