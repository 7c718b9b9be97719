// Applies a tuning plan, undoes it, and compares it with the machine.
//
// apply_tuning() and undo_tuning() require the lock of the journal. They fail only if the journal cannot be
// written. A setting that cannot be changed has the state `failed` in the result.
#pragma once

#include "esc/host/journal.h"
#include "esc/host/tuning_plan.h"

namespace esc::host {

// Returns the plan for `journal.options`, corrected by what the journal knows: unfinished writes, values that
// the kernel has rejected, and earlier changes that the plan no longer wants.
[[nodiscard]] Settings preview_tuning(const Machine& machine, const TuningTarget& target,
                                      const Journal& journal);
// Returns the settings that another `apply` with the same options would change.
[[nodiscard]] Settings find_drift(const Machine& machine, const TuningTarget& target, const Journal& journal);

[[nodiscard]] Result<Settings> apply_tuning(const Machine& machine, const TuningTarget& target,
                                            Journal& journal);
// Removes the journal unless a setting has failed.
[[nodiscard]] Result<Settings> undo_tuning(const Machine& machine, Journal& journal);

// Call this before apply_tuning(), because the result is false while irqbalance restarts.
[[nodiscard]] bool irqbalance_runs(const Machine& machine);
// If `results` contains changed interrupts, calls `wait` for one interval of irqbalance. Then adds a failure
// for each interrupt that is back on a data core.
void check_irqbalance(const Machine& machine, const TuningTarget& target, const Journal& journal,
                      const std::function<void()>& wait, Settings& results);

// Writes a value unless it is already in effect, and reads it back.
[[nodiscard]] Status set_value(const Machine& machine, const Location& location, const std::string& value);

}  // namespace esc::host
