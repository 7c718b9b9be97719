// Counters, gauges and histograms, and their export in the Prometheus text format. As in Prometheus, a series
// is a metric name with one set of labels, and a family consists of all series with the same name.
//
// Each data core (event loop thread) registers its metrics at startup through its own Scope, which adds a
// label such as core="0". The core keeps the returned references and updates the metrics without locked
// instructions. Registration takes a mutex and allocates, so keep it off the hot path. Families and series
// are never removed, which lets another thread export the Registry without that mutex. An export therefore
// never blocks a core that registers a metric after startup.
//
// Threading: each cell (Counter, Gauge or Histogram) has one writing thread, and any thread may read it.
//
// Ownership: the Registry owns all cells. References to them stay valid for its lifetime.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "esc/obs/histogram.h"

namespace esc::obs {

// A count that only grows.
class Counter {
 public:
  void add(std::uint64_t n = 1) {
    // There is only one writer, so a load and a store suffice and avoid a locked instruction.
    value_.store(value_.load(std::memory_order_relaxed) + n, std::memory_order_relaxed);
  }
  [[nodiscard]] std::uint64_t value() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<std::uint64_t> value_{0};
};

// A value that can increase and decrease.
class Gauge {
 public:
  void set(std::int64_t value) { value_.store(value, std::memory_order_relaxed); }
  // Marks the value as unknown, which omits the series from the export until the next set(). A placeholder
  // value would distort sums and alerts.
  static constexpr std::int64_t kUnknown = INT64_MIN;
  void set_unknown() { set(kUnknown); }
  void add(std::int64_t n) { set(value() + n); }
  [[nodiscard]] std::int64_t value() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<std::int64_t> value_{0};
};

using Label = std::pair<std::string, std::string>;
using Labels = std::vector<Label>;

// Selects the conversion on export, because Prometheus expects base units.
enum class Unit : std::uint8_t { none, nanoseconds_as_seconds };

// The metrics of one writing thread. Cells of different scopes never share a cache line.
class Scope {
 public:
  Scope(const Scope&) = delete;
  Scope& operator=(const Scope&) = delete;

  // These functions register a counter or a gauge. They assert that the name matches [a-zA-Z_:][a-zA-Z0-9_:]*
  // and that label names match [a-zA-Z_][a-zA-Z0-9_]*. Label values may be any text. Registering the same
  // name and labels again returns the same cell, and must use the same metric type. The help text comes from
  // the first registration of a name.
  Counter& counter(std::string_view name, std::string_view help, const Labels& labels = {},
                   Unit unit = Unit::none);
  Gauge& gauge(std::string_view name, std::string_view help, const Labels& labels = {});
  // Registers a histogram. The exported bucket bounds follow the pattern 1, 2.5, 5, 10, 25 and so on, and are
  // accurate to 0.8 %. They range from 10 microseconds to 10 seconds for durations, and otherwise from 1 to
  // 10 million. The gauge <name>_max reports the largest value since startup.
  Histogram& histogram(std::string_view name, std::string_view help, Unit unit, const Labels& labels = {});

 private:
  friend class Registry;
  explicit Scope(class Registry& registry, Labels common);

  template <class Cell>
  Cell& find_or_add(std::string_view name, std::string_view help, Unit unit, const Labels& labels);

  class Registry& registry_;
  Labels common_;
};

// An append-only list. Writers hold an external mutex, and readers traverse the list without it. Node must
// have an atomic `next` pointer. Nodes never move.
template <class Node>
class GrowingList {
 public:
  // Creates a node that is invisible to readers until publish(). Only one node may be unpublished at a time.
  [[nodiscard]] Node& make() { return nodes_.emplace_back(); }
  void publish(Node& node) {
    std::atomic<const Node*>& link = last_ == nullptr ? first_ : last_->next;
    link.store(&node, std::memory_order_release);  // pairs with first() and next_of()
    last_ = &node;
  }
  [[nodiscard]] const Node* first() const { return first_.load(std::memory_order_acquire); }
  [[nodiscard]] static const Node* next_of(const Node& node) {
    return node.next.load(std::memory_order_acquire);
  }

 private:
  std::deque<Node> nodes_;
  std::atomic<const Node*> first_{nullptr};
  Node* last_ = nullptr;
};

class Registry {
 public:
  Registry();
  ~Registry();
  Registry(const Registry&) = delete;
  Registry& operator=(const Registry&) = delete;

  // Creates a scope whose metrics all carry the `common` labels.
  [[nodiscard]] Scope& scope(Labels common = {});

  // Appends every metric to `out` in Prometheus' text exposition format 0.0.4. The lines are grouped by
  // family, and the families appear in the order of their registration. Any thread may call it, and it takes
  // no lock.
  void write_prometheus(std::string& out) const;

  // Returns the sum of a counter over all scopes and labels, or 0 if it does not exist. For tests and tools.
  [[nodiscard]] std::uint64_t counter_total(std::string_view name) const;
  // Returns the highest value among the gauges that have this name and label, in any scope. Returns
  // Gauge::kUnknown if there is no such gauge. Any thread may call it, and it takes no lock.
  [[nodiscard]] std::int64_t gauge_max(std::string_view name, const Label& label = {}) const;
  // Merges all histograms with this name into `total`, regardless of their scope and labels. Any thread may
  // call it, and it takes no lock.
  void add_histogram(std::string_view name, Histogram& total) const;

 private:
  friend class Scope;
  struct Chunk;
  using Cell = std::variant<Counter*, Gauge*, Histogram*>;
  struct Series {
    std::string labels;  // rendered: core="0",topic="a"
    Cell cell;
    std::atomic<const Series*> next{nullptr};
  };
  struct Family {
    std::string name;
    std::string help;
    Unit unit = Unit::none;
    GrowingList<Series> series;
    std::unordered_map<std::string_view, const Series*> by_labels;  // registration only
    std::atomic<const Family*> next{nullptr};
  };

  Family& family(std::string_view name, std::string_view help, Unit unit);
  void* allocate(const Scope* owner, std::size_t bytes);

  template <class Kind>
  void each_cell(std::string_view name, const auto& visit) const;
  static void write_series(std::string& out, const Family& family, const Series& series);

  std::mutex mutex_;  // guards the members below during registration; readers traverse families_ without it
  std::deque<std::unique_ptr<Scope>> scopes_;
  GrowingList<Family> families_;
  std::unordered_map<std::string_view, Family*> by_name_;
  std::vector<std::unique_ptr<Chunk>> chunks_;
  std::vector<std::unique_ptr<Histogram>> histograms_;
};

}  // namespace esc::obs
