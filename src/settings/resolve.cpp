#include "esc/settings/resolve.h"

#include <algorithm>

#include "esc/migration/setting_names.h"
#include "esc/settings/table.h"
#include "esc/settings/value.h"
#include "internal.h"

namespace esc::settings {
namespace {

constexpr std::string_view kDefaultsNow = "2";
constexpr std::int64_t kTimestampAfterMaxMs = 3'600'000;

template <class Values>
void apply_overrides(const Key<Values>* (*find)(std::string_view), const Overrides& overrides,
                     Values& values) {
  for (const auto& [name, value] : overrides) {
    if (const Key<Values>* const key = find(name)) (void)set_value(*key, values, value);
  }
}

TopicSettings defaults_of_new_topic(TopicSettings defaults) {
  defaults.timestamp_after_max_ms = std::min(defaults.timestamp_after_max_ms, kTimestampAfterMaxMs);
  return defaults;
}

TopicSettings defaults_of_topic(const TopicSettings& defaults, const Overrides& overrides) {
  return find_setting(overrides, kDefaultsKey) == nullptr ? defaults : defaults_of_new_topic(defaults);
}

ConfigType config_type(const Type& type) {
  if (type.is_integer()) return type.max > kInt32Max ? ConfigType::int64 : ConfigType::int32;
  if (type.kind == Kind::boolean) return ConfigType::boolean;
  if (type.kind == Kind::real) return ConfigType::real;
  return type.kind == Kind::list ? ConfigType::list : ConfigType::string;
}

Setting without_layers(const Definition& key) {
  return {.key = key.name,
          .type = config_type(key.type),
          .read_only = !key.fixed_because.empty(),
          .secret = key.is_secret,
          .documentation = key.help};
}

void add_dynamic_layers(Setting& setting, std::string_view name, const DynamicSettings& dynamic) {
  const std::string_view stored = migration::stored_setting_name(name);
  if (const std::string* const value = find_setting(dynamic.of_node, stored))
    setting.layers.push_back({name, *value, Source::node});
  if (const std::string* const value = find_setting(dynamic.of_cluster, stored))
    setting.layers.push_back({name, *value, Source::all_nodes});
}

// The file has no layer if its value is the default. An empty default has no layer if the file overrides it.
void add_static_layers(Setting& setting, std::string_view name, std::string of_file, std::string built_in) {
  const bool in_file = of_file != built_in;
  if (in_file) setting.layers.push_back({name, std::move(of_file), Source::file});
  if (!in_file || !built_in.empty()) setting.layers.push_back({name, std::move(built_in), Source::built_in});
}

template <class Values>
void add_default_layers(Setting& setting, const Key<Values>& key, const DynamicSettings& dynamic,
                        const Values& of_file, const Values& built_in) {
  if (!key.node_name.empty()) add_dynamic_layers(setting, key.node_name, dynamic);
  add_static_layers(setting, key.node_name.empty() ? key.name : key.node_name, value_of(key, of_file),
                    value_of(key, built_in));
}

Setting describe_static(const FileSetting& of_file) {
  const Definition& key = *of_file.definition;
  Setting setting = without_layers(key);
  setting.read_only = true;
  // Sizes and durations have the file's syntax, such as 64MiB.
  if (key.type.is_integer())
    setting.type = key.type.kind == Kind::count ? ConfigType::int64 : ConfigType::string;
  add_static_layers(setting, key.name, of_file.value, of_file.built_in);
  return setting;
}

std::vector<Setting> sorted_by_name(std::vector<Setting> all) {
  std::ranges::sort(all, {}, &Setting::key);
  return all;
}

}  // namespace

TopicSettings resolve(const TopicSettings& defaults, const Overrides& overrides) {
  TopicSettings values = defaults_of_topic(defaults, overrides);
  // Accept an override that was set when the node's limit was higher. It is clamped below.
  values.message_bytes_limit = kInt32Max;
  apply_overrides(find_topic_key, overrides, values);
  values.message_bytes_limit = defaults.message_bytes_limit;
  values.max_message_bytes = std::min(values.max_message_bytes, values.message_bytes_limit);
  return values;
}

GroupSettings resolve(const GroupSettings& defaults, const Overrides& overrides) {
  GroupSettings values = defaults;
  apply_overrides(find_group_key, overrides, values);
  return values;
}

NodeSettings resolve(const NodeSettings& of_file, const DynamicSettings& dynamic) {
  NodeSettings values = of_file;
  apply_overrides(find_node_key, dynamic.of_cluster, values);
  apply_overrides(find_node_key, dynamic.of_node, values);
  for (const NodeKey& key : node_keys()) {
    if (key.file_is_minimum)
      key.field.set_number(values, std::max(key.field.number(values), key.field.number(of_file)));
  }
  return values;
}

void adopt_new_defaults(Overrides& overrides) {
  overrides.emplace_back(kDefaultsKey, kDefaultsNow);
}

bool is_below_file(const NodeSettings& of_file, const NodeKey& key, std::string_view value) {
  if (!key.file_is_minimum) return false;
  const auto number = parse_number(key.type, trimmed(value));
  return number && *number < key.field.number(of_file);
}

std::vector<Setting> describe_topic(const TopicSettings& of_file, const DynamicSettings& dynamic,
                                    const Overrides& overrides, const TopicSettings& effective) {
  const TopicSettings file = defaults_of_topic(of_file, overrides);
  const TopicSettings built_in = defaults_of_topic({}, overrides);
  std::vector<Setting> all;
  for (const TopicKey& key : topic_keys()) {
    Setting& setting = all.emplace_back(without_layers(key));
    if (const std::string* const own = find_setting(overrides, key.name))
      setting.layers.push_back({key.name, key.has_effect ? value_of(key, effective) : *own, Source::topic});
    add_default_layers(setting, key, dynamic, file, built_in);
  }
  return sorted_by_name(std::move(all));
}

std::vector<Setting> describe_group(const GroupSettings& of_file, const DynamicSettings& dynamic,
                                    const Overrides& overrides) {
  std::vector<Setting> all;
  for (const GroupKey& key : group_keys()) {
    Setting& setting = all.emplace_back(without_layers(key));
    if (const std::string* const own = find_setting(overrides, key.name))
      setting.layers.push_back({key.name, *own, Source::group});
    add_default_layers(setting, key, dynamic, of_file, {});
  }
  return all;
}

std::vector<Setting> describe_node(const NodeSettings& of_file, std::span<const FileSetting> file_settings,
                                   const DynamicSettings& dynamic) {
  NodeSettings file = of_file;
  file.topic_defaults = defaults_of_new_topic(of_file.topic_defaults);
  const NodeSettings built_in{.topic_defaults = defaults_of_new_topic({})};
  std::vector<Setting> all;
  for (const NodeKey& key : node_keys()) {
    Setting setting = without_layers(key);
    add_dynamic_layers(setting, key.name, dynamic);
    if (key.has_effect || key.default_text)
      add_static_layers(setting, key.name, value_of(key, file), value_of(key, built_in));
    if (setting.layers.empty()) continue;
    if (is_below_file(of_file, key, setting.layers.front().value))
      std::ranges::stable_partition(setting.layers,
                                    [](const auto& each) { return each.source == Source::file; });
    all.push_back(std::move(setting));
  }
  for (const FileSetting& setting : file_settings) {
    if (find_overriding_key(setting.definition->name) == nullptr) all.push_back(describe_static(setting));
  }
  return sorted_by_name(std::move(all));
}

}  // namespace esc::settings
