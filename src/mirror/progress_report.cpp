#include "progress_report.h"

#include "esc/base/text.h"

namespace esc::mirror {
namespace {

// A message can contain text of the source, and a string in a response is limited to 32 KiB.
constexpr std::size_t kMessageBytesMax = 2 * kKiB;

}  // namespace

void ProgressReport::add_partitions(const Copier& copier, Arrays& arrays) {
  for (const auto& [key, partition] : copier.partitions()) {
    const std::string& name = partition->topic().name;
    if (arrays.topics.empty() || arrays.topics.back().name != name) arrays.topics.push_back({.name = name});
    Response::Topic& topic = arrays.topics.back();
    ++topic.partitions;
    topic.lag_records += partition->lag_records();
    topic.lag_ms = std::max(topic.lag_ms, partition->lag_ms());
    topic.missed += partition->missed();
    if (const std::string_view problem = partition->lasting_problem(); !problem.empty())
      arrays.failing[{name, problem, partition->is_stopped()}].push_back(partition->index());
  }
  for (const auto& [key, partitions] : arrays.failing) {
    const auto& [topic, problem, stopped] = key;
    arrays.problems.push_back({topic, partitions, stopped, cut(problem, kMessageBytesMax)});
  }
}

void ProgressReport::add_items(const RoundReport& round, Arrays& arrays) {
  for (const Items* const items : {&round.topics, &round.groups}) {
    for (const auto& [name, item] : *items) {
      if (!round.lists_all_items && !item.needs_operator) continue;
      arrays.items.push_back({items == &round.groups, name, static_cast<std::int64_t>(item.fingerprint),
                              cut(item.obstacle, kMessageBytesMax), item.needs_operator});
    }
  }
}

void ProgressReport::add(const MirrorContext& context, const Copier* copier, const RoundHistory* rounds) {
  Arrays& arrays = arrays_.emplace_back();
  if (copier != nullptr) add_partitions(*copier, arrays);
  Response::Mirror& mirror = mirrors_.emplace_back();
  mirror = {.name = context.definition.name,
            .id = static_cast<std::int64_t>(context.definition.id.value()),
            .state = context.state,
            .source_cluster_id = context.source_cluster_id,
            .source_error = cut(context.source_error, kMessageBytesMax),
            .topics = arrays.topics,
            .problems = arrays.problems};
  if (rounds == nullptr) return;
  const RoundReport& round = rounds->latest;
  add_items(round, arrays);
  arrays.notes.assign(rounds->setting_notes.begin(), rounds->setting_notes.end());
  mirror.runs_rounds = true;
  mirror.complete_at_ms = rounds->complete_at;
  mirror.round = {round.ticket, round.finished, cut(round.held_by, kMessageBytesMax), arrays.items};
  for (const std::string& note : rounds->access.notes) arrays.notes.push_back(cut(note, kMessageBytesMax));
  for (const std::string& problem : rounds->access.problems)
    arrays.security_problems.push_back(cut(problem, kMessageBytesMax));
  arrays.written_topics.assign(rounds->written_topics.begin(), rounds->written_topics.end());
  mirror.setting_notes = arrays.notes;
  mirror.security_problems = arrays.security_problems;
  mirror.written_topics = arrays.written_topics;
}

std::vector<std::byte> ProgressReport::encode() const {
  constexpr std::size_t kBytesMax = 256 * kMiB;
  for (std::size_t size = 4 * kKiB; size <= kBytesMax; size *= 4) {
    std::vector<std::byte> bytes(size);
    wire::Writer writer(bytes);
    wire::encode(writer, Response{.mirrors = mirrors_}, 0);
    if (!writer.overflowed()) return {writer.written().begin(), writer.written().end()};
  }
  return {};
}

}  // namespace esc::mirror
