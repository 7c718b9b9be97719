// Which request is answered by whom.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "call.h"
#include "names.h"

namespace esc::http {

// What a request does: no more than what everybody may see, a login or its end, a look at metrics, the rest.
enum class Effect : std::uint8_t { none, enters, watches, reads, changes };

struct Route {
  std::string_view method;
  std::string_view path;  // '*' stands for one part of it
  Effect effect = Effect::reads;
  Task<HandlerResult> (*handler)(Call&) =
      nullptr;  // one of these two; both: `stream` takes a body that comes in parts
  // Answers by itself once it has returned without trouble.
  Task<Outcome<void>> (*stream)(Call&, ops::HttpExchange&) = nullptr;
};

[[nodiscard]] std::span<const Route> routes();

struct Found {
  const Route* route = nullptr;  // null: none with this method
  bool path_known = false;
  std::vector<std::string> parts{};
};
[[nodiscard]] Found find_route(std::string_view method, std::string_view path);

[[nodiscard]] std::map<std::string, std::string> query_of(std::string_view target);
// Those of the address, and, where a POST only reads, of a form in its body: the positions of many partitions
// are longer than an address may be.
[[nodiscard]] Outcome<std::map<std::string, std::string>> parameters_of(const ops::HttpRequest& request,
                                                                        Effect effect);
[[nodiscard]] inline std::string_view path_of(std::string_view target) {
  return target.substr(0, target.find_first_of("?#"));
}

}  // namespace esc::http
