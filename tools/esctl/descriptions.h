// Prints the descriptions of the topics or consumer groups that a command has selected.
#pragma once

#include <fmt/format.h>

#include <string>
#include <utility>

#include "commands.h"
#include "json.h"

namespace esc::esctl {

class Descriptions {
 public:
  Descriptions(const Options& options, const NameSelection& selection)
      : is_json_(options.output == Output::json), is_single_(selection.is_single()) {}

  [[nodiscard]] bool is_json() const { return is_json_; }
  void add_text(const std::string& text) {
    fmt::print("{}{}", std::exchange(is_empty_, false) ? "" : "\n", text);
  }
  // Prints the items of an array one by one, so that the memory use does not depend on their number.
  void add_json(const Json& json) {
    const char* const before = is_single_ ? "" : is_empty_ ? "[\n  " : ",\n  ";
    fmt::print("{}{}", before, json.text(is_single_ ? 0 : 1));
    is_empty_ = false;
  }
  // Completes the JSON document. There is none if every description has failed.
  void finish() const {
    if (is_json_ && !is_empty_) fmt::print("{}", is_single_ ? "\n" : "\n]\n");
  }

 private:
  bool is_json_;
  bool is_single_;
  bool is_empty_ = true;
};

}  // namespace esc::esctl
