// Runs DiskOps as requests of a RequestQueue and continues short transfers. At most disk_ops_max operations
// are in the kernel, and the rest wait in an intrusive queue (DiskOp::next). WAL writes never wait there.
#pragma once

#include <cstdint>
#include <vector>

#include "esc/io/disk.h"
#include "esc/io/kernel_loop.h"
#include "request_queue.h"

namespace esc::io {

[[nodiscard]] inline bool is_wal_write(const DiskOp& op) {
  return op.kind == DiskOp::Kind::write && op.file.durable;
}

class DiskEngine {
 public:
  DiskEngine(RequestQueue& requests, const LoopOptions& options, LoopStats& stats)
      : requests_(requests),
        in_kernel_max_(options.disk_ops_max),
        direct_write_times_(options.direct_write_times),
        recorder_(options.recorder),
        stats_(stats) {
    direct_writes_.reserve(options.disk_ops_max);
  }
  DiskEngine(const DiskEngine&) = delete;
  DiskEngine& operator=(const DiskEngine&) = delete;
  ~DiskEngine();

  void submit(DiskOp& op);
  void complete(DiskOp& op, std::int32_t result);

  [[nodiscard]] std::uint32_t in_flight() const { return in_kernel_ + waiting_; }
  [[nodiscard]] std::uint32_t writes_in_flight() const { return writes_in_kernel_; }
  // Returns how long the oldest direct write has been in flight, or 0 if there is none.
  [[nodiscard]] Nanos oldest_direct_write() const;

 private:
  void issue(DiskOp& op);
  void issue_waiting();
  void prepare(DiskOp& op);
  [[nodiscard]] io_uring_sqe& request(DiskOp& op);
  [[nodiscard]] io_uring_sqe& worker_request(DiskOp& op);  // for requests that run on an io-wq worker
  void prepare_open(DiskOp& op);
  void prepare_read(DiskOp& op);
  void prepare_write(DiskOp& op);
  void prepare_truncate(DiskOp& op);
  void prepare_sync_data(DiskOp& op);
  void prepare_sync_dir(DiskOp& op);
  void advance(DiskOp& op, std::int32_t result);
  void finish(DiskOp& op, int os_error);
  void end_direct_write(const DiskOp& op);

  RequestQueue& requests_;
  const std::uint32_t in_kernel_max_;
  obs::Histogram* const direct_write_times_;
  flight::CoreRecorder* const recorder_;
  LoopStats& stats_;
  bool uncached_supported_ = true;  // cleared when the kernel rejects RWF_DONTCACHE
  std::uint32_t in_kernel_ = 0;
  std::uint32_t waiting_ = 0;
  std::uint32_t writes_in_kernel_ = 0;
  // A direct write in flight. Each Raft group has only a few at a time.
  struct DirectWrite {
    const DiskOp* op = nullptr;
    Nanos since = 0;
  };
  std::vector<DirectWrite> direct_writes_;
  DiskOp* first_waiting_ = nullptr;
  DiskOp* last_waiting_ = nullptr;
};

}  // namespace esc::io
