// The definition of a setting. The configuration file, the options of escd, the Kafka APIs, the console and
// the manual all derive their names, types, limits and descriptions from it.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "esc/base/feature_level.h"
#include "esc/base/units.h"

namespace esc::settings {

enum class Kind : std::uint8_t {
  boolean,
  count,
  size,
  duration,
  choice,
  text,
  // Only the Kafka APIs have these two kinds.
  real,
  list,
  // Only the configuration file has the remaining kinds.
  address,
  cpu_list,
  node_list,
  listener_list,
  issuer_list
};

// The values that a setting accepts.
struct Type {
  Kind kind = Kind::text;
  std::int64_t min = 0;  // `min` and `max` are the inclusive range of an integer, in its unit
  std::int64_t max = 0;
  Nanos unit = 0;                 // the unit of a time
  bool may_be_unlimited = false;  // -1 is accepted in addition to the range
  std::span<const std::string_view> choices{};

  [[nodiscard]] constexpr bool is_integer() const {
    return kind == Kind::count || kind == Kind::size || kind == Kind::duration;
  }
  [[nodiscard]] constexpr bool accepts(std::int64_t value) const {
    return (value >= min && value <= max) || (may_be_unlimited && value == -1);
  }
};

// What a value applies to.
enum class Scope : std::uint8_t {
  node,     // one node, so the nodes may have different values
  cluster,  // the whole cluster, so all nodes use the same value (policy.h)
  topic,    // one topic; the default for all topics is a value for the whole cluster
  group     // one consumer group; the default for all consumer groups is a value for the whole cluster
};

// The value that the cluster adopts if its nodes have different ones.
enum class Merge : std::uint8_t {
  largest,   // -1 means no limit, and a later choice is larger than an earlier one
  smallest,  // for a lower bound, or for a boolean that allows something
  common,    // the elements that all values have, in a list with semicolons
  none       // no value is safer than another
};

struct SpecialValue {
  std::string_view value{};
  std::string_view meaning{};
};

// The default of a setting is the initial value of its field. All views point to static data.
struct Definition {
  std::string_view name{};
  Type type{};
  std::string_view help{};
  Scope scope = Scope::node;
  Merge merge = Merge::largest;

  std::string_view node_name{};     // the dynamic node setting that holds the default of this setting
  std::string_view file_key{};      // the key of the configuration file that a dynamic setting overrides
  std::optional<Type> file_type{};  // the type of `file_key`, if it differs from `type`
  // Kafka's broker settings that have another name here.
  std::array<std::string_view, 2> kafka_names{};

  // A setting without an effect is only validated, stored and shown, so that tools can read back what they
  // set. It has no field, and its default is `default_text`.
  bool has_effect = true;
  std::optional<std::string_view> default_text{};
  std::string_view fixed_because{};  // if not empty, only `default_text` is accepted, for this reason

  bool is_secret = false;        // the value is never shown
  bool is_mirrored = true;       // a mirror copies this topic setting from its source
  bool decides_cleanup = false;  // the value decides which records, offsets or transactional ids are kept
  bool decides_access = false;   // only an administrator may change the value
  // AlterConfigs keeps the value, because tools omit what they do not know.
  bool survives_replacement = false;
  bool file_is_minimum = false;  // another value applies only if it is a later choice than the file's
  FeatureLevel dynamic_since{};  // below this feature level, only the file can set the node setting

  // For the console's forms.
  std::string_view category{};
  std::array<SpecialValue, 2> special_values{};
};

}  // namespace esc::settings
