#include "esc/host/journal.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>

#include <algorithm>

#include "esc/base/text.h"
#include "esc/json/json.h"

namespace esc::host {
namespace {

using json::Json;

constexpr int kJournalVersion = 1;
// The order is that of Location::Kind.
constexpr std::array<std::string_view, 9> kKindNames = {"value", "cpu_mask",   "cpu_list", "card", "discard",
                                                        "timer", "irqbalance", "grub",     "tuned"};

template <class Entry>
auto text_fields(Entry& entry) {
  return std::to_array<std::pair<const char*, decltype(&entry.name)>>(
      {{"group", &entry.group},
       {"name", &entry.name},
       {"path", &entry.location.path},
       {"key", &entry.location.key},
       {"identity_file", &entry.location.identity_file},
       {"identity", &entry.location.identity},
       {"original", &entry.original},
       {"applied", &entry.applied},
       {"rejection", &entry.rejection}});
}

std::string stored_text(const Json& value) {
  return unescape_client_name(value.get<std::string>());
}

// The JSON library throws if a member is missing or has another type.
Result<Journal> decode_journal(const std::string& text) {
  try {
    const Json document = Json::parse(text);
    if (document.at("version").get<int>() != kJournalVersion) return fail(Errc::unsupported, "");
    Journal journal{.boot_id = stored_text(document.at("boot_id")),
                    .undoing = document.at("undoing").get<bool>()};
    document.at("without").get_to(journal.options.without);
    document.at("boot").get_to(journal.options.boot);
    for (const Json& pair : document.at("configuration"))
      journal.options.configuration.push_back(stored_text(pair));
    for (const Json& stored : document.at("entries").get_ref<const Json::array_t&>()) {
      JournalEntry& entry = journal.entries.emplace_back();
      for (const auto& [name, field] : text_fields(entry)) *field = stored_text(stored.at(name));
      if (stored.contains("replacing")) entry.replacing = stored_text(stored.at("replacing"));
      const auto kind = std::ranges::find(kKindNames, stored_text(stored.at("kind")));
      if (kind == kKindNames.end() || std::ranges::count(kSettingGroups, entry.group) == 0)
        return fail(Errc::corruption, "an entry has an unknown kind or group");
      entry.location.kind = static_cast<Location::Kind>(kind - kKindNames.begin());
    }
    return journal;
  } catch (const Json::exception& error) {
    return fail(Errc::corruption, error.what());
  }
}

}  // namespace

Result<std::optional<Journal>> load_journal(const Machine& machine) {
  const auto text = machine.text(kJournalFile);
  if (!text && text.error().code == Errc::not_found) return std::nullopt;
  if (!text) return std::unexpected(text.error());
  auto journal = decode_journal(*text);
  const std::string path = machine.root() + kJournalFile;
  if (!journal && journal.error().code == Errc::unsupported)
    return fail(Errc::unsupported,
                path + " has an unknown version; undo the tuning with the release that applied it");
  if (!journal)
    return fail(Errc::corruption, fmt::format("{} is damaged ({}); repair it, or see \"Recover without the "
                                              "journal\" in reference/tuning.md",
                                              path, shown(journal.error().message)));
  if (journal->boot_id != machine.boot_id())
    std::erase_if(journal->entries,
                  [](const JournalEntry& entry) { return !entry.location.survives_reboot(); });
  return std::move(*journal);
}

Status save_journal(const Machine& machine, const Journal& journal) {
  Json document{{"version", kJournalVersion},   {"boot_id", utf8(journal.boot_id)},
                {"undoing", journal.undoing},   {"without", journal.options.without},
                {"boot", journal.options.boot}, {"configuration", Json::array()},
                {"entries", Json::array()}};
  for (const std::string& pair : journal.options.configuration)
    document["configuration"].push_back(utf8(pair));
  for (const JournalEntry& entry : journal.entries) {
    Json stored{{"kind", kKindNames[static_cast<std::size_t>(entry.location.kind)]}};
    for (const auto& [name, field] : text_fields(entry)) stored[name] = utf8(*field);
    if (entry.replacing) stored["replacing"] = utf8(*entry.replacing);
    document["entries"].push_back(std::move(stored));
  }
  return machine.replace(kJournalFile, document.dump(2) + "\n");
}

Result<io::Descriptor> lock_journal(const Machine& machine, const std::function<void()>& on_wait) {
  if (Status status = machine.make_directory(kJournalDirectory); !status)
    return std::unexpected(status.error());
  const std::string path = machine.root() + kJournalDirectory + "/lock";
  // Any user that could open the file could also hold the lock.
  io::Descriptor lock(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
  if (lock.valid() && ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) on_wait();
  if (!lock.valid() || ::flock(lock.get(), LOCK_EX) != 0)
    return std::unexpected(system_error("cannot lock " + path));
  return lock;
}

}  // namespace esc::host
