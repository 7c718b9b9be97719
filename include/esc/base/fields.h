// Serialization for internal formats off the hot path. A type lists its fields once in describe(), and
// write_fields() and read_fields() process them in that order:
//
//   struct Topic {
//     TopicId id{};
//     std::string name;
//     static void describe(auto& fields, auto& self) { fields(self.id, self.name); }
//   };
//
// Integers are little-endian. Enums and strong integers use their underlying type, a bool takes one byte, and
// a double is stored as its bit pattern. Strings, lists and views have a u32 length prefix. Fixed byte arrays
// have none. An optional begins with a bool, and a map is a list of pairs.
#pragma once

#include <algorithm>
#include <bit>
#include <cstdint>
#include <optional>
#include <type_traits>
#include <utility>

#include "esc/base/byte_codec.h"

namespace esc {

namespace detail {
template <class T>
concept StrongInteger = requires { typename T::rep; };
template <class T>
concept List = requires { typename T::allocator_type; };
template <class T>
concept Optional = requires(const T& value) { value.has_value(); };
template <class T>
concept Map = requires { typename T::mapped_type; };
template <class T>
concept ByteArray = requires(const T& value) { value.data(); };
template <class T>
concept Pair = requires(const T& value) { value.second; };
}  // namespace detail

template <class T>
void write_fields(ByteWriter& writer, const T& value) {
  const auto each = [&writer](const auto&... fields) { (write_fields(writer, fields), ...); };
  if constexpr (std::same_as<T, bool>) {
    writer.number(static_cast<std::uint8_t>(value));
  } else if constexpr (std::integral<T>) {
    writer.number(value);
  } else if constexpr (std::same_as<T, double>) {
    writer.number(std::bit_cast<std::uint64_t>(value));
  } else if constexpr (std::is_enum_v<T>) {
    writer.number(std::to_underlying(value));
  } else if constexpr (detail::StrongInteger<T>) {
    writer.number(value.value());
  } else if constexpr (std::same_as<T, std::string> || std::same_as<T, std::string_view>) {
    writer.text(value);
  } else if constexpr (std::is_pointer_v<T>) {
    each(*value);
  } else if constexpr (detail::Optional<T>) {
    each(value.has_value());
    if (value) each(*value);
  } else if constexpr (std::same_as<T, std::vector<std::byte>> || std::same_as<T, ByteView>) {
    writer.blob(value);
  } else if constexpr (detail::List<T>) {
    writer.number(static_cast<std::uint32_t>(value.size()));
    for (const auto& element : value) each(element);
  } else if constexpr (detail::ByteArray<T>) {
    writer.bytes(value);
  } else if constexpr (detail::Pair<T>) {
    each(value.first, value.second);
  } else {
    T::describe(each, value);
  }
}

template <class... T>
  requires(sizeof...(T) > 1)
void write_fields(ByteWriter& writer, const T&... fields) {
  (write_fields(writer, fields), ...);
}

// Decodes a T. The caller must check reader.failed() afterward.
template <class T>
[[nodiscard]] T read_fields(ByteReader& reader) {
  const auto each = [&reader]<class... F>(F&... fields) { ((fields = read_fields<F>(reader)), ...); };
  if constexpr (std::same_as<T, bool>) {
    return reader.number<std::uint8_t>() != 0;
  } else if constexpr (std::integral<T>) {
    return reader.number<T>();
  } else if constexpr (std::same_as<T, double>) {
    return std::bit_cast<double>(reader.number<std::uint64_t>());
  } else if constexpr (std::is_enum_v<T>) {
    return static_cast<T>(reader.number<std::underlying_type_t<T>>());
  } else if constexpr (detail::StrongInteger<T>) {
    return T(reader.number<typename T::rep>());
  } else if constexpr (std::same_as<T, std::string>) {
    return reader.text();
  } else if constexpr (std::same_as<T, std::vector<std::byte>> || std::same_as<T, ByteView>) {
    const ByteView blob = reader.blob();
    return T(blob.begin(), blob.end());
  } else {
    T value{};
    if constexpr (detail::Optional<T>) {
      if (read_fields<bool>(reader)) each(value.emplace());
    } else if constexpr (detail::Map<T>) {
      for (std::uint32_t left = reader.count(1); left > 0 && !reader.failed(); --left)
        each(value[read_fields<typename T::key_type>(reader)]);
    } else if constexpr (detail::List<T>) {
      const std::uint32_t count = reader.count(1);
      for (std::uint32_t i = 0; i < count && !reader.failed(); ++i)
        value.push_back(read_fields<typename T::value_type>(reader));
    } else if constexpr (detail::ByteArray<T>) {
      std::ranges::copy(reader.bytes(value.size()), value.begin());
    } else if constexpr (detail::Pair<T>) {
      each(value.first, value.second);
    } else {
      T::describe(each, value);
    }
    return value;
  }
}

template <class... T>
void read_into(ByteReader& reader, T&... fields) {
  ((fields = read_fields<T>(reader)), ...);
}

template <class... T>
[[nodiscard]] std::vector<std::byte> encode_fields(const T&... fields) {
  std::vector<std::byte> bytes;
  ByteWriter writer(bytes);
  write_fields(writer, fields...);
  return bytes;
}

// Returns nullopt unless `bytes` holds exactly one T.
template <class T>
[[nodiscard]] std::optional<T> decode_fields(ByteView bytes) {
  ByteReader reader(bytes);
  T value = read_fields<T>(reader);
  return reader.at_end() ? std::optional(std::move(value)) : std::nullopt;
}

}  // namespace esc
