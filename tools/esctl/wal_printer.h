// Prints a write-ahead log (WAL) while it is scanned, so that memory use does not grow with its size.
#pragma once

#include <memory>
#include <string>

#include "commands.h"
#include "esc/wal/dump.h"
#include "wal_verdict.h"

namespace esc::esctl {

// The location and identity of one Raft group's WAL.
struct WalDirectory {
  std::string path;
  std::uint32_t group = 0;
  std::uint32_t node = 0;
  std::uint64_t cluster_id = 0;
  bool identified = false;  // false if no segment header could be read
};

class WalPrinter : public wal::DumpVisitor {
 public:
  virtual void begin_group(const WalDirectory& directory) = 0;
  virtual void end_group(const WalVerdict& verdict) = 0;
  virtual void finish() = 0;
};

// If `entries` is true, the printer also prints every Raft log entry.
[[nodiscard]] std::unique_ptr<WalPrinter> make_wal_printer(Output output, bool entries);

}  // namespace esc::esctl
