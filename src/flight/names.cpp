#include "esc/flight/names.h"

#include <algorithm>
#include <array>

namespace esc::flight {
namespace {

struct Words {
  std::string_view name;
  std::string_view phrase;
};

constexpr std::array<Words, kStages + 1> kStageWords = {{
    {"queue", "request memory or earlier requests on"},
    {"validation", "the decompression and validation of batches on"},
    {"other_core", "another data core of"},
    {"transaction", "a transaction or a new partition on"},
    {"ring", "space in the frame ring of"},
    {"disk", "the disk of"},
    {"flow_control", "earlier replication traffic to"},
    {"replication", "the network or the event loop of"},
    {"quorum", "a majority or a new leader on"},
    {"min_insync", "the replica that min.insync.replicas requires on"},
    {"read", "reads of records on"},
    {"response", "an earlier response on their connection to"},
    {"event_loop", "long event loop iterations of"},
    {"cpu", "a CPU that other threads used on"},
    {"steal", "a CPU that the hypervisor withheld from"},
    {"paused", "the stopped or paused process of"},
    {"unknown", "a cause that only a later release can name on"},
}};

constexpr std::array<Words, kEvents + 1> kEventWords = {{
    {"none", "no other work"},
    {"frame_open", "the filling of the frame"},
    {"wal_write", "the leader's WAL write"},
    {"election", "an election"},
    {"checkpoint", "a checkpoint"},
    {"compaction", "compaction"},
    {"file_removal", "the removal of files"},
    {"file_writes", "writes of segments or other files"},
    {"ring_full", "a full frame ring"},
    {"append_dropped", "a dropped AppendEntries message"},
    {"long_iteration", "a long event loop iteration"},
    {"run_queue", "a wait for a CPU"},
    {"steal", "CPU steal"},
    {"paused", "a pause of the process"},
    {"late_wake_up", "a late wake-up of the data core"},
    {"unknown", "an event that only a later release can name"},
}};

const Words& words_of(const auto& table, auto value) {
  return table[std::min(static_cast<std::size_t>(value), table.size() - 1)];
}

}  // namespace

std::string_view name_of(Stage stage) {
  return words_of(kStageWords, stage).name;
}

std::string_view name_of(Event event) {
  return words_of(kEventWords, event).name;
}

std::string phrase_of(Stage stage, std::int32_t node) {
  return std::string(words_of(kStageWords, stage).phrase) + " node " + std::to_string(node);
}

std::string_view phrase_of(Event event) {
  return words_of(kEventWords, event).phrase;
}

}  // namespace esc::flight
