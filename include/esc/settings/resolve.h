// Computes the effective values of settings, and describes where they come from. In order of precedence, the
// sources are the topic or consumer group, the dynamic settings of the node, those of the cluster, the
// configuration file, and the built-in default.
//
// Stored values were validated before they were proposed. Keys that this release does not know are skipped.
// The parameter `of_file` holds the values of the configuration file and the cluster's base values
// (policy.h), without dynamic settings.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "esc/settings/key.h"
#include "esc/settings/node_settings.h"
#include "esc/settings/overrides.h"

namespace esc::settings {

struct DynamicSettings {
  const Overrides& of_node;
  const Overrides& of_cluster;
};

[[nodiscard]] TopicSettings resolve(const TopicSettings& defaults, const Overrides& overrides);
[[nodiscard]] GroupSettings resolve(const GroupSettings& defaults, const Overrides& overrides);
[[nodiscard]] NodeSettings resolve(const NodeSettings& of_file, const DynamicSettings& dynamic);

// Adds an internal marker to the overrides of a new topic. For a topic with the marker, the default of
// message.timestamp.after.max.ms is at most one hour. Older topics have no marker and keep their default.
void adopt_new_defaults(Overrides& overrides);

// Returns true if the value in the file applies instead of this value of a dynamic node setting.
[[nodiscard]] bool is_below_file(const NodeSettings& of_file, const NodeKey& key, std::string_view value);

// These two have the numbers of Kafka's ConfigSource and ConfigType.
enum class Source : std::int8_t { topic = 1, node = 2, all_nodes = 3, file = 4, built_in = 5, group = 8 };
enum class ConfigType : std::uint8_t { boolean = 1, string = 2, int32 = 3, int64 = 5, real = 6, list = 7 };

// A setting with one Layer for each source that has a value for it. The first layer is in effect.
struct Setting {
  struct Layer {
    std::string_view name;
    std::string value;
    Source source;
  };
  std::string_view key;
  ConfigType type = ConfigType::string;
  bool read_only = false;
  bool secret = false;
  std::string_view documentation;
  std::vector<Layer> layers{};
};

// `effective` is the result of resolve() for the topic.
[[nodiscard]] std::vector<Setting> describe_topic(const TopicSettings& of_file,
                                                  const DynamicSettings& dynamic, const Overrides& overrides,
                                                  const TopicSettings& effective);
[[nodiscard]] std::vector<Setting> describe_group(const GroupSettings& of_file,
                                                  const DynamicSettings& dynamic, const Overrides& overrides);
// The result has the defaults for new topics, and the keys of the file that no dynamic setting overrides.
[[nodiscard]] std::vector<Setting> describe_node(const NodeSettings& of_file,
                                                 std::span<const FileSetting> file_settings,
                                                 const DynamicSettings& dynamic);

}  // namespace esc::settings
