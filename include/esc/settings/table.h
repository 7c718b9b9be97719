// The building blocks of the tables of settings.
#pragma once

#include <cstdint>
#include <limits>
#include <string>
#include <type_traits>

#include "esc/settings/key.h"

// The Field for a member of a struct, such as ESC_FIELD(Config, tuning.wal.depth).
#define ESC_FIELD(Values, member) \
  ::esc::settings::field_at<Values>([](auto& values) -> auto& { return values.member; })

namespace esc::settings {

inline constexpr std::int64_t kInt32Max = std::numeric_limits<std::int32_t>::max();
inline constexpr std::int64_t kInt64Max = std::numeric_limits<std::int64_t>::max();
inline constexpr std::int64_t kMillisecondsMax = kInt64Max / kMillisecond;  // the most that Nanos can hold

inline constexpr std::array<std::string_view, 2> kBooleanNames = {"false", "true"};
inline constexpr Type kBoolean = {.kind = Kind::boolean, .choices = kBooleanNames};
inline constexpr Type kText = {.kind = Kind::text};

[[nodiscard]] constexpr Type count_in(std::int64_t min, std::int64_t max) {
  return {.kind = Kind::count, .min = min, .max = max};
}
[[nodiscard]] constexpr Type bytes_in(std::int64_t min, std::int64_t max) {
  return {.kind = Kind::size, .min = min, .max = max};
}
[[nodiscard]] constexpr Type millis_in(std::int64_t min, std::int64_t max) {
  return {.kind = Kind::duration, .min = min, .max = max, .unit = kMillisecond};
}
[[nodiscard]] constexpr Type micros_in(std::int64_t min, std::int64_t max) {
  return {.kind = Kind::duration, .min = min, .max = max, .unit = kMicrosecond};
}
// The names are indexed by the value of the field.
[[nodiscard]] constexpr Type one_of(std::span<const std::string_view> names) {
  return {.kind = Kind::choice, .choices = names};
}
[[nodiscard]] constexpr Type or_unlimited(Type type) {
  type.may_be_unlimited = true;
  return type;
}

// `Access` is a generic lambda without captures that returns a reference to a string, an integer, an
// enumeration or an id. The unary plus makes function pointers, which keeps the tables quick to compile.
template <class Values, class Access>
[[nodiscard]] Field<Values> field_at(Access) {
  using Member = std::remove_cvref_t<std::invoke_result_t<Access, Values&>>;
  if constexpr (std::is_same_v<Member, std::string>) {
    return {.text = +[](const Values& values) { return Access{}(values); },
            .set_text = +[](Values& values, std::string_view value) -> Status {
              Access{}(values) = value;
              return {};
            }};
  } else if constexpr (std::is_scalar_v<Member>) {
    return {+[](const Values& values) { return static_cast<std::int64_t>(Access{}(values)); },
            +[](Values& values, std::int64_t value) { Access{}(values) = static_cast<Member>(value); }};
  } else {
    return {+[](const Values& values) { return static_cast<std::int64_t>(Access{}(values).value()); },
            +[](Values& values, std::int64_t value) {
              Access{}(values) = Member(static_cast<typename Member::rep>(value));
            }};
  }
}

// Returns the Field for a time in `unit`, given that of a member of type Nanos.
template <class Values>
[[nodiscard]] Field<Values> in_unit(Nanos unit, const Field<Values>& nanos) {
  return {[=](const Values& values) { return nanos.number(values) / unit; },
          [=](Values& values, std::int64_t value) { nanos.set_number(values, value * unit); }};
}

// Returns the same setting under another name, for a struct that has the struct of `key` as its member
// `part`.
template <class Whole, class Part>
[[nodiscard]] Key<Whole> key_within(Part Whole::* part, const Key<Part>& key, std::string_view name) {
  const auto within = [part](const auto& accessor, auto& wrapped) {
    if (accessor)
      wrapped = [part, accessor](auto& whole, auto... value) { return accessor(whole.*part, value...); };
  };
  Field<Whole> field;
  within(key.field.number, field.number);
  within(key.field.set_number, field.set_number);
  within(key.field.text, field.text);
  within(key.field.set_text, field.set_text);
  return {name, std::move(field), key.type, key.help, key};
}

}  // namespace esc::settings
