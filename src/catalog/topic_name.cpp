#include "esc/catalog/topic_name.h"

#include <algorithm>

namespace esc::catalog {

const char* topic_name_problem(std::string_view name) {
  if (name.empty()) return "the topic name is empty";
  if (name.size() > 249) return "the topic name is longer than 249 characters";
  if (name == "." || name == "..") return "the topic name must not be . or ..";
  const bool legal = std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
  });
  return legal ? nullptr : "the topic name has characters other than letters, digits, '.', '_' and '-'";
}

}  // namespace esc::catalog
