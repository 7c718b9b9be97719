// The durable record of what `escd tune apply` has changed. See docs/formats/tuning-journal.md.
#pragma once

#include "esc/host/machine.h"
#include "esc/io/descriptor.h"

namespace esc::host {

// The directory is outside /var/lib/escd, because root writes to the paths in the journal, so the node's user
// must not be able to replace it.
inline constexpr const char* kJournalDirectory = "/var/lib/escd-tune";
inline constexpr const char* kJournalFile = "/var/lib/escd-tune/journal.json";

struct JournalEntry {
  std::string group;
  std::string name;
  Location location;
  std::string original{};  // the value before the first change
  std::string applied{};
  std::optional<std::string> replacing{};  // the previous value, until the write of `applied` has succeeded
  std::string rejection{};                 // the reason why this machine cannot change the value
};

struct Journal {
  std::string boot_id{};
  bool undoing = false;
  TuningOptions options{};
  std::vector<JournalEntry> entries{};
};

// Returns nullopt if the host is not tuned. After a reboot, the result has only the entries that survive one.
[[nodiscard]] Result<std::optional<Journal>> load_journal(const Machine& machine);
[[nodiscard]] Status save_journal(const Machine& machine, const Journal& journal);
// Takes the lock that every writer must hold. Calls `on_wait` before it waits for another process.
[[nodiscard]] Result<io::Descriptor> lock_journal(const Machine& machine,
                                                  const std::function<void()>& on_wait);

}  // namespace esc::host
