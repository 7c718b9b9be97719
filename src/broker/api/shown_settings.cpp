#include "shown_settings.h"

#include "../settings/node_settings.h"
#include "../settings/topic_keys.h"

namespace esc::broker {

std::vector<Setting> settings_of_topic(const CoreContext& context, const TopicSettings& settings,
                                       const TopicOverrides& overrides, bool own) {
  TopicSettings first;
  first.max_message_bytes = static_cast<std::int64_t>(kMiB);  // the configuration file's default
  first.message_bytes_limit = context.options().topic_defaults.message_bytes_limit;
  const auto now = describe(settings, overrides);
  const auto of_file = describe(resolve_defaults(context.file_options().topic_defaults, overrides));
  const auto unless_set = describe(resolve_defaults(first, overrides));
  std::vector<Setting> all;
  for (std::size_t i = 0; i < now.size(); ++i) {
    Setting& setting = all.emplace_back();
    setting.key = now[i].key;
    setting.type = now[i].type;
    setting.read_only = now[i].read_only;
    setting.documentation = now[i].documentation;
    if (find_setting(overrides, now[i].key) != nullptr)
      setting.layers.push_back({std::string(now[i].key), now[i].value, Source::topic});
    if (!now[i].node_key.empty()) add_dynamic_layers(context, now[i].node_key, own, setting);
    setting.add_file(now[i].node_key.empty() ? now[i].key : now[i].node_key, of_file[i].value,
                     unless_set[i].value);
  }
  return all;
}

void add_dynamic_layers(const CoreContext& context, std::string_view name, bool own, Setting& setting) {
  const replica::Catalog& catalog = context.cluster().catalog();
  const auto add = [&](const replica::SettingsOwner& owner, Source source) {
    if (const std::string* const value = find_setting(catalog.settings_of(owner), name))
      setting.layers.push_back({std::string(name), *value, source});
  };
  if (own) add(settings_owner(context.options().node), Source::node);
  add(settings_of_all_nodes(), Source::all_nodes);
}

}  // namespace esc::broker
