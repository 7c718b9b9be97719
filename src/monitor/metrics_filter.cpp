#include "esc/monitor/metrics_filter.h"

#include <algorithm>
#include <map>

#include "esc/base/text.h"

namespace esc::monitor {

namespace {

// `rest` begins after the opening brace of name{key="value",key="value"}.
std::map<std::string_view, std::string> sample_labels(std::string_view rest) {
  std::map<std::string_view, std::string> labels;
  for (std::size_t equals = rest.find("=\""); equals != std::string_view::npos; equals = rest.find("=\"")) {
    std::string value;
    std::size_t at = equals + 2;
    for (; at + 1 < rest.size() && rest[at] != '"'; ++at) {
      const bool escaped = rest[at] == '\\';
      if (escaped) ++at;
      value.push_back(escaped && rest[at] == 'n' ? '\n' : rest[at]);
    }
    labels[rest.substr(0, equals)] = typed(value);
    rest.remove_prefix(std::min(at + 2, rest.size()));
  }
  return labels;
}

bool is_sample_visible(std::string_view line, const Permissions& permissions) {
  using auth::ResourceType;
  const std::string_view name = line.substr(0, line.find_first_of("{ "));
  auto labels = sample_labels(line.substr(std::min(name.size() + 1, line.size())));
  const bool has_group = labels.contains("group");
  const bool has_topic = !labels["topic"].empty();  // the latency budget of a node has an empty topic
  if (has_group || has_topic) {
    return (!has_group || permissions.describes(ResourceType::group, labels["group"])) &&
           (!has_topic || permissions.describes(ResourceType::topic, labels["topic"]));
  }
  // The other samples are totals. Describe on the cluster already gives a Kafka client the numbers of topics,
  // partitions, consumer groups, users and ACLs.
  const std::string_view subject = name == "esc_limit_used" ? std::string_view(labels["limit"]) : name;
  if (subject.contains("transaction")) return permissions.describes_all(ResourceType::transactional_id);
  if (subject.contains("consumer_group_") || subject.starts_with("esc_offset") ||
      subject.starts_with("esc_mirror_"))
    return permissions.sees_total_lag();
  if (subject == "quotas" || subject == "settings")
    return permissions.allows(auth::Operation::describe_configs, ResourceType::cluster, auth::kClusterName);
  return true;
}

}  // namespace

std::string visible_metrics(std::string_view text, const Permissions& permissions) {
  std::string visible;
  std::string comments;  // a metric without visible samples loses its HELP and TYPE lines, too
  while (!text.empty()) {
    const std::string_view line = text.substr(0, std::min(text.find('\n'), text.size() - 1) + 1);
    text.remove_prefix(line.size());
    if (line.starts_with("# HELP")) comments.clear();
    if (line.starts_with('#')) {
      comments += line;
    } else if (is_sample_visible(line, permissions)) {
      visible.append(comments).append(line);
      comments.clear();
    }
  }
  return visible;
}

}  // namespace esc::monitor
