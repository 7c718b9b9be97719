#include "esc/host/tuner.h"

#include <algorithm>
#include <iterator>

namespace esc::host {
namespace {

template <class Range>
auto* at_location(Range& range, const Location& location) {
  const auto found = std::ranges::find_if(range, [&](const auto& each) { return each.location == location; });
  return found == range.end() ? nullptr : &*found;
}

bool is_planned(const Settings& plan, const JournalEntry& entry) {
  const Setting* const setting = at_location(plan, entry.location);
  return setting != nullptr && setting->state != SettingState::skipped;
}

Settings plan_with_journal(const Machine& machine, const TuningTarget& target, const Journal& journal) {
  Settings plan = plan_tuning(machine, target, journal);
  for (Setting& setting : plan) {
    const JournalEntry* const entry = at_location(journal.entries, setting.location);
    if (entry == nullptr) continue;
    if (setting.state == SettingState::change && !entry->rejection.empty() &&
        setting.wanted == entry->applied) {
      setting.state = SettingState::unavailable;
      setting.note = entry->rejection;
    } else if (setting.state == SettingState::ok && entry->replacing && entry->rejection.empty()) {
      setting.state = SettingState::change;
      setting.note = "an earlier apply did not finish";
    }
  }
  return plan;
}

// TuneD and irqbalance come first, because they overwrite other settings. Network cards come last, because
// new rings can renumber interrupts. Some drivers reject rx-usecs while adaptive-rx is on.
int restore_order(const Setting& setting) {
  if (setting.location.kind == Location::Kind::card) return setting.location.key == "adaptive-rx" ? 3 : 2;
  return setting.location.survives_reboot() ? 0 : 1;
}

// Returns what an undo must do for each entry that `plan` does not contain. All values are read before the
// first write, because a write can change another value.
Settings plan_restore(const Machine& machine, const Journal& journal, const Settings& plan) {
  Settings settings;
  for (const JournalEntry& entry : journal.entries) {
    if (is_planned(plan, entry)) continue;
    Setting setting{.group = entry.group,
                    .name = entry.name,
                    .state = SettingState::change,
                    .current = machine.read(entry.location),
                    .wanted = entry.original,
                    .location = entry.location};
    if (!setting.current) {
      if (!entry.location.survives_reboot()) setting.state = SettingState::gone;
    } else if (setting.current != entry.applied && setting.current != entry.replacing &&
               setting.current != entry.original) {
      setting.state = SettingState::kept;
      setting.note = "another program or an operator has changed it since apply";
    }
    settings.push_back(std::move(setting));
  }
  std::ranges::stable_sort(settings, {}, restore_order);
  return settings;
}

// Restores the entries that `plan` does not contain, and removes them from `journal` unless they fail.
Settings restore_unplanned(const Machine& machine, Journal& journal, const Settings& plan) {
  Settings settings = plan_restore(machine, journal, plan);
  for (Setting& setting : settings) {
    if (setting.state == SettingState::change) {
      if (const Status status = set_value(machine, setting.location, *setting.wanted); !status) {
        setting.state = SettingState::failed;
        setting.note = status.error().message;
        continue;
      }
      setting.state = setting.current == setting.wanted ? SettingState::ok : SettingState::restored;
    }
    std::erase_if(journal.entries,
                  [&](const JournalEntry& entry) { return entry.location == setting.location; });
  }
  return settings;
}

void change_setting(const Machine& machine, Setting& setting, JournalEntry& entry) {
  const Status status = set_value(machine, setting.location, entry.applied);
  setting.state = status ? SettingState::changed : SettingState::failed;
  setting.note = status ? "" : status.error().message;
  if (status) return entry.replacing.reset();
  // The kernel may have stored a rounded value, which an undo must recognize.
  if (const auto now = machine.read(setting.location)) entry.replacing = now;
  if (status.error().code != Errc::unsupported) return;
  entry.rejection = setting.note;
  setting.state = SettingState::unavailable;
}

// Journals all changes in `settings`, and then makes them.
Status change_settings(const Machine& machine, Journal& journal, Settings& settings) {
  for (const Setting& setting : settings) {
    if (setting.state != SettingState::change) continue;
    JournalEntry* entry = at_location(journal.entries, setting.location);
    if (entry == nullptr)
      entry = &journal.entries.emplace_back(
          JournalEntry{setting.group, setting.name, setting.location, *setting.current});
    entry->applied = *setting.wanted;
    // An earlier change of this command may have altered the value.
    entry->replacing = machine.read(setting.location).value_or(*setting.current);
    entry->rejection.clear();
  }
  if (Status status = save_journal(machine, journal); !status) return status;
  for (Setting& setting : settings) {
    JournalEntry* const entry = at_location(journal.entries, setting.location);
    if (entry != nullptr && setting.state == SettingState::change) change_setting(machine, setting, *entry);
  }
  return save_journal(machine, journal);
}

}  // namespace

Status set_value(const Machine& machine, const Location& location, const std::string& value) {
  // A file can be current although a crash has prevented its service from loading it.
  if (!location.survives_reboot() && machine.read(location) == value) return {};
  if (Status status = machine.write(location, value); !status) return status;
  const auto now = machine.read(location);
  if (now == value) return {};
  // Drivers round values to what the hardware supports.
  return fail(location.kind == Location::Kind::card ? Errc::unsupported : Errc::io_error,
              "the write succeeded, but the value is now " + now.value_or("unreadable"));
}

Settings preview_tuning(const Machine& machine, const TuningTarget& target, const Journal& journal) {
  Settings plan = plan_with_journal(machine, target, journal);
  for (Setting& setting : plan_restore(machine, journal, plan)) {
    if (setting.state != SettingState::change || setting.current == setting.wanted) continue;
    setting.note = "the plan no longer contains it, so apply restores the original value";
    plan.push_back(std::move(setting));
  }
  return plan;
}

Settings find_drift(const Machine& machine, const TuningTarget& target, const Journal& journal) {
  Settings settings = preview_tuning(machine, target, journal);
  std::erase_if(settings, [](const Setting& setting) { return setting.state != SettingState::change; });
  for (Setting& setting : settings) setting.state = SettingState::drift;
  return settings;
}

Result<Settings> apply_tuning(const Machine& machine, const TuningTarget& target, Journal& journal) {
  journal.boot_id = machine.boot_id();
  journal.undoing = false;
  if (Status status = save_journal(machine, journal); !status) return std::unexpected(status.error());
  Settings restored = restore_unplanned(machine, journal, plan_tuning(machine, target, journal));
  Settings results = plan_with_journal(machine, target, journal);
  if (Status status = change_settings(machine, journal, results); !status)
    return std::unexpected(status.error());
  // A change can affect other settings. For example, a driver allocates new interrupts for new rings.
  Settings affected;
  for (Setting& setting : plan_with_journal(machine, target, journal)) {
    const Setting* const first = at_location(results, setting.location);
    if (setting.state != SettingState::change || (first != nullptr && first->state == SettingState::failed))
      continue;
    if (first != nullptr) setting.current = first->current;
    affected.push_back(std::move(setting));
  }
  if (Status status = affected.empty() ? Status() : change_settings(machine, journal, affected); !status)
    return std::unexpected(status.error());
  std::erase_if(results,
                [&](const Setting& each) { return at_location(affected, each.location) != nullptr; });
  std::ranges::move(affected, std::back_inserter(results));
  std::ranges::move(restored, std::back_inserter(results));
  return results;
}

Result<Settings> undo_tuning(const Machine& machine, Journal& journal) {
  journal.undoing = true;
  // An undo must work on a full disk, and repeating it is safe even without the mark.
  if (Status status = save_journal(machine, journal); !status && status.error().code != Errc::no_space)
    return std::unexpected(status.error());
  Settings results = restore_unplanned(machine, journal, {});
  if (Status status = journal.entries.empty() ? machine.remove(kJournalFile) : save_journal(machine, journal);
      !status)
    return std::unexpected(status.error());
  return results;
}

bool irqbalance_runs(const Machine& machine) {
  return machine.exists("/run/irqbalance");
}

void check_irqbalance(const Machine& machine, const TuningTarget& target, const Journal& journal,
                      const std::function<void()>& wait, Settings& results) {
  const auto was_moved = [](const Setting& each) {
    return each.group == "interrupts" && each.state == SettingState::changed;
  };
  if (std::ranges::none_of(results, was_moved)) return;
  wait();
  for (const Setting& drift : find_drift(machine, target, journal)) {
    Setting* const result = at_location(results, drift.location);
    if (drift.location.kind != Location::Kind::cpu_list || result == nullptr ||
        result->state == SettingState::failed)
      continue;
    *result = drift;
    result->state = SettingState::failed;
    result->note = "irqbalance ignores the ban; check systemctl cat irqbalance, or disable that service";
  }
}

}  // namespace esc::host
