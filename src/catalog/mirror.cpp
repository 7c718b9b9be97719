#include "esc/catalog/mirror.h"

#include <algorithm>

namespace esc::catalog {
namespace {

NameFilter name_filter_of(wire::Array<wire::String> included, wire::Array<wire::String> excluded) {
  return {{included.begin(), included.end()}, {excluded.begin(), excluded.end()}};
}

}  // namespace

Mirror Mirror::of(const wire::MirrorDefinition& given) {
  Mirror mirror{.name = std::string(given.name),
                .id = Index(static_cast<std::uint64_t>(given.id)),
                .source = std::string(given.source),
                .credentials = std::string(given.credentials),
                .cluster_id = std::string(given.cluster_id),
                .topics = name_filter_of(given.topics, given.excluded_topics),
                .groups = name_filter_of(given.groups, given.excluded_groups),
                .bytes_per_second = given.bytes_per_second,
                .delete_delay_ms = given.delete_delay_ms,
                .paused = given.paused,
                .copies_acls = given.copies_acls,
                .copies_users = given.copies_users,
                .reverse = given.reverse};
  for (const auto& skip : given.skips) mirror.skips.push_back({skip.topic_id.bytes, skip.partition, skip.to});
  return mirror;
}

bool Mirror::promoted() const {
  return std::ranges::count(topics.excluded, "*") > 0 && std::ranges::count(groups.excluded, "*") > 0;
}

}  // namespace esc::catalog
