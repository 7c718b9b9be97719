// Describes settings for DescribeConfigs and CreateTopics responses, with their effective values and sources.
//
// Threading: any core, with its own context. This is not a hot path, so it uses the heap.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/broker/core_context.h"
#include "esc/broker/topic_settings.h"

namespace esc::broker {

// The source of a value, numbered as in Kafka's ConfigSource.
enum class Source : std::int8_t { topic = 1, node = 2, all_nodes = 3, file = 4, built_in = 5, group = 8 };

// A setting with its value from each source, in order of precedence. The first layer is the effective value.
struct Setting {
  struct Layer {
    std::string name;
    std::string value;
    Source source;
  };
  std::string_view key;
  ConfigType type = ConfigType::string;
  bool read_only = false;
  bool secret = false;
  std::string_view documentation;
  std::vector<Layer> layers;

  // Appends the configuration file's value if it differs from the built-in default `unless_set`, and then the
  // default. An empty default is omitted if the file overrides it.
  void add_file(std::string_view name, std::string of_file, std::string unless_set) {
    const bool in_file = of_file != unless_set;
    if (in_file) layers.push_back({std::string(name), std::move(of_file), Source::file});
    if (!in_file || !unless_set.empty())
      layers.push_back({std::string(name), std::move(unless_set), Source::built_in});
  }
};

// Returns the settings of a topic with these overrides, or the topic defaults if there are none. `own` adds
// this node's dynamic settings to the cluster-wide ones.
[[nodiscard]] std::vector<Setting> settings_of_topic(const CoreContext& context,
                                                     const TopicSettings& settings,
                                                     const TopicOverrides& overrides, bool own);
// Appends the dynamic values of the node setting `name`. `own` is as in settings_of_topic().
void add_dynamic_layers(const CoreContext& context, std::string_view name, bool own, Setting& setting);

}  // namespace esc::broker
