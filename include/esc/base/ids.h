// Strong integer types, which prevent mistakes such as passing an Offset to a function that expects an Index.
//
// A `Strong` value supports only comparison, hashing, addition, subtraction and explicit conversion. Use
// value() to get the plain integer for serialization or printing.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>

namespace esc {

template <class Tag, class Rep>
class Strong {
 public:
  using rep = Rep;
  constexpr Strong() = default;
  constexpr explicit Strong(Rep value) : value_(value) {}
  [[nodiscard]] constexpr Rep value() const { return value_; }
  constexpr auto operator<=>(const Strong&) const = default;
  constexpr Strong& operator++() {
    ++value_;
    return *this;
  }
  [[nodiscard]] constexpr Strong next() const { return Strong(static_cast<Rep>(value_ + 1)); }
  [[nodiscard]] constexpr Strong prev() const { return Strong(static_cast<Rep>(value_ - 1)); }
  // Adding or subtracting a plain integer gives a Strong. Subtracting two Strong values gives a plain
  // integer.
  friend constexpr Strong operator+(Strong a, Rep n) { return Strong(static_cast<Rep>(a.value_ + n)); }
  friend constexpr Strong operator-(Strong a, Rep n) { return Strong(static_cast<Rep>(a.value_ - n)); }
  friend constexpr Rep operator-(Strong a, Strong b) { return static_cast<Rep>(a.value_ - b.value_); }

 private:
  Rep value_{};
};

using Term = Strong<struct TermTag, std::uint64_t>;      // Raft term; 0 = none
using Index = Strong<struct IndexTag, std::uint64_t>;    // Raft log index; 0 = before the first entry
using Offset = Strong<struct OffsetTag, std::int64_t>;   // Kafka record offset within a partition
using Lsn = Strong<struct LsnTag, std::uint64_t>;        // WAL frame sequence number; 0 = none
using NodeId = Strong<struct NodeIdTag, std::uint32_t>;  // cluster member; 0 = none
using RaftGroupId = Strong<struct RaftGroupIdTag, std::uint32_t>;  // Raft group
// The index of a data core (an event loop thread). Cores are numbered consecutively from 0.
using CoreId = Strong<struct CoreIdTag, std::uint32_t>;
// index of a client listener on a node, from 0
using ListenerId = Strong<struct ListenerIdTag, std::uint32_t>;
// Identifies a partition among all topics of the cluster. Raft group 0 allocates these ids consecutively and
// never reuses one.
using PartitionId = Strong<struct PartitionIdTag, std::uint32_t>;

}  // namespace esc

template <class Tag, class Rep>
struct std::hash<esc::Strong<Tag, Rep>> {
  std::size_t operator()(esc::Strong<Tag, Rep> id) const noexcept { return std::hash<Rep>{}(id.value()); }
};
