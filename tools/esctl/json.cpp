#include "json.h"

#include <fmt/format.h>

namespace esc::esctl {

Json::Json(double value) : scalar_(fmt::format("{}", value)) {}

void Json::write(std::string& out, std::size_t indent) const {
  if (kind_ == Kind::scalar) {
    for (const char each : scalar_) {
      out += each;
      if (each == '\n') out.append(indent * 2, ' ');  // in a text from encoded()
    }
    return;
  }
  out.push_back(kind_ == Kind::array ? '[' : '{');
  for (std::size_t i = 0; i < items_.size(); ++i) {
    out += i > 0 ? ",\n" : "\n";
    out.append((indent + 1) * 2, ' ');
    if (kind_ == Kind::object) out += keys_[i] + ": ";
    items_[i].write(out, indent + 1);
  }
  if (!items_.empty()) {
    out.push_back('\n');
    out.append(indent * 2, ' ');
  }
  out.push_back(kind_ == Kind::array ? ']' : '}');
}

std::string Json::text(std::size_t indent) const {
  std::string out;
  write(out, indent);
  return out;
}

}  // namespace esc::esctl
