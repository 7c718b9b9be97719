#include "shown_settings.h"

#include <algorithm>

#include "esc/catalog/node_settings.h"
#include "esc/catalog/replication_factor.h"
#include "esc/catalog/topic_keys.h"
#include "esc/migration/setting_names.h"

namespace esc::broker {
namespace {

void add_fixed(std::vector<Setting>& all, const catalog::FileSetting& of_file) {
  Setting& setting = all.emplace_back();
  setting.key = of_file.key;
  setting.type = of_file.type;
  setting.read_only = true;
  setting.secret = of_file.secret;
  setting.documentation = of_file.meaning;
  setting.add_file(of_file.key, of_file.value, of_file.unless_set);
}

}  // namespace

std::vector<Setting> settings_of_topic(const CoreContext& context, const catalog::TopicSettings& settings,
                                       const catalog::TopicOverrides& overrides, bool own) {
  catalog::TopicSettings first;
  first.max_message_bytes = static_cast<std::int64_t>(kMiB);  // the configuration file's default
  first.message_bytes_limit = context.options().topic_defaults.message_bytes_limit;
  const auto now = describe(settings, overrides);
  const auto of_file = describe(catalog::resolve_defaults(context.file_options().topic_defaults, overrides));
  const auto unless_set = describe(catalog::resolve_defaults(first, overrides));
  std::vector<Setting> all;
  for (std::size_t i = 0; i < now.size(); ++i) {
    Setting& setting = all.emplace_back();
    setting.key = now[i].key;
    setting.type = now[i].type;
    setting.read_only = now[i].read_only;
    setting.documentation = now[i].documentation;
    if (catalog::find_setting(overrides, now[i].key) != nullptr)
      setting.layers.push_back({std::string(now[i].key), now[i].value, Source::topic});
    if (!now[i].node_key.empty()) add_dynamic_layers(context, now[i].node_key, own, setting);
    setting.add_file(now[i].node_key.empty() ? now[i].key : now[i].node_key, of_file[i].value,
                     unless_set[i].value);
  }
  return all;
}

std::vector<Setting> settings_of_node(const CoreContext& context, bool own) {
  catalog::TopicOverrides of_new_topics;
  catalog::adopt_new_defaults(of_new_topics);
  std::vector<Setting> all;
  const catalog::TopicSettings& defaults = context.cluster().defaults();
  for (Setting& setting : settings_of_topic(context, resolve(defaults, of_new_topics), of_new_topics, own)) {
    const std::string_view name = catalog::find_topic_key(setting.key)->node_name;
    if (name.empty()) continue;
    setting.key = name;
    all.push_back(std::move(setting));
  }
  const BrokerOptions built_in;
  for (const catalog::NodeKey& key : catalog::node_keys()) {
    Setting& setting = all.emplace_back();
    setting.key = migration::standard_setting_name(key.name);
    setting.type = key.type;
    setting.documentation = key.documentation;
    add_dynamic_layers(context, key.name, own, setting);
    if (key.name == catalog::kReplicationFactorKey) {
      // Tools create topics with this value, so it shows the number of replicas that the cluster can give
      // them.
      const std::string replicas = std::to_string(context.replication_factor());
      setting.add_file(key.name, replicas, replicas);
      setting.layers.front().value = replicas;
      continue;
    }
    setting.add_file(setting.key, value_of(key, context.file_options()), value_of(key, built_in));
    if (!catalog::check_against_file(context.file_options(), key.name, setting.layers.front().value))
      std::ranges::stable_partition(setting.layers,
                                    [](const auto& each) { return each.source == Source::file; });
  }
  for (const std::string_view throttle : catalog::throttle_keys()) {
    Setting setting{.key = throttle, .type = catalog::ConfigType::int64, .documentation = "No effect"};
    add_dynamic_layers(context, throttle, own, setting);
    if (!setting.layers.empty()) all.push_back(std::move(setting));
  }
  add_fixed(all, {.key = "node.id",
                  .value = std::to_string(context.options().node.value()),
                  .unless_set = {},
                  .type = catalog::ConfigType::int32,
                  .meaning = "Id of this node"});
  for (const catalog::FileSetting& of_file : context.options().file_settings) {
    if (!catalog::is_shown_by_kafkas_name(of_file.key) && of_file.key != "node.id") add_fixed(all, of_file);
  }
  std::ranges::sort(all, {}, &Setting::key);
  return all;
}

void add_dynamic_layers(const CoreContext& context, std::string_view name, bool own, Setting& setting) {
  const catalog::Catalog& catalog = context.cluster().catalog();
  const auto add = [&](const catalog::SettingsOwner& owner, Source source) {
    if (const std::string* const value = catalog::find_setting(catalog.settings_of(owner), name))
      setting.layers.push_back({std::string(migration::standard_setting_name(name)), *value, source});
  };
  if (own) add(catalog::settings_owner(context.options().node), Source::node);
  add(catalog::settings_of_all_nodes(), Source::all_nodes);
}

}  // namespace esc::broker
