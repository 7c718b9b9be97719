// Describes settings for DescribeConfigs, CreateTopics and NodeStatus responses, with their effective values
// and sources.
//
// Threading: any core, with its own context. This is not a hot path, so it uses the heap.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/broker/core_context.h"
#include "esc/catalog/topic_settings.h"

namespace esc::broker {

// The source of a value, numbered as in Kafka's ConfigSource.
enum class Source : std::int8_t { topic = 1, node = 2, all_nodes = 3, file = 4, built_in = 5, group = 8 };

// A setting with one Layer for each source that defines a value for it. The layers are in order of
// precedence, so the first layer holds the effective value.
struct Setting {
  struct Layer {
    std::string name;
    std::string value;
    Source source;
  };
  std::string_view key;
  catalog::ConfigType type = catalog::ConfigType::string;
  bool read_only = false;
  bool secret = false;
  std::string_view documentation;
  std::vector<Layer> layers;

  // Appends up to two layers, one for the configuration file's value (`of_file`) and one for the built-in
  // default (`unless_set`). The file's layer is omitted if both values are equal. The default's layer is
  // omitted if the default is empty and the file overrides it.
  void add_file(std::string_view name, std::string of_file, std::string unless_set) {
    const bool in_file = of_file != unless_set;
    if (in_file) layers.push_back({std::string(name), std::move(of_file), Source::file});
    if (!in_file || !unless_set.empty())
      layers.push_back({std::string(name), std::move(unless_set), Source::built_in});
  }
};

// Returns the settings of a topic that has the given overrides. With empty `overrides`, the result describes
// the topic defaults. Cluster-wide dynamic settings are always included. If `own` is true, the dynamic
// settings that apply only to this node are included too.
[[nodiscard]] std::vector<Setting> settings_of_topic(const CoreContext& context,
                                                     const catalog::TopicSettings& settings,
                                                     const catalog::TopicOverrides& overrides, bool own);
// Returns this node's settings if `own` is true, and otherwise the cluster-wide ones. Topic defaults appear
// under Kafka's broker setting names.
[[nodiscard]] std::vector<Setting> settings_of_node(const CoreContext& context, bool own);
// Appends the dynamic values of the node setting `name`. `own` is as in settings_of_topic().
void add_dynamic_layers(const CoreContext& context, std::string_view name, bool own, Setting& setting);

}  // namespace esc::broker
