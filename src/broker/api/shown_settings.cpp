#include "shown_settings.h"

#include "esc/catalog/node_settings.h"

namespace esc::broker {

std::vector<Setting> settings_of_topic(const CoreContext& context, const settings::TopicSettings& effective,
                                       const catalog::Settings& overrides) {
  const BrokerOptions& of_file = context.static_options();
  return describe_topic(of_file.topic_defaults,
                        catalog::dynamic_settings(context.cluster().catalog(), of_file.node), overrides,
                        effective);
}

std::vector<Setting> settings_of_node(const CoreContext& context, bool own) {
  const BrokerOptions& of_file = context.static_options();
  const auto [of_node, of_cluster] = catalog::dynamic_settings(context.cluster().catalog(), of_file.node);
  const catalog::Settings none;
  std::vector<Setting> all =
      describe_node(of_file, of_file.file_settings, {own ? of_node : none, of_cluster});
  for (Setting& setting : all) {
    if (setting.key == settings::kReplicationFactorKey) {
      // Tools create topics with this value, so it shows the number of replicas that the cluster can give
      // them.
      std::erase_if(setting.layers, [](const auto& layer) { return layer.source == settings::Source::file; });
      setting.layers.front().value = setting.layers.back().value =
          std::to_string(context.replication_factor());
    } else if (setting.key == "node.id") {
      // Kafka has this setting, as a 32-bit integer without a default.
      setting.type = settings::ConfigType::int32;
      setting.layers = {{setting.key, std::to_string(of_file.node.value()), settings::Source::file}};
    }
  }
  return all;
}

}  // namespace esc::broker
