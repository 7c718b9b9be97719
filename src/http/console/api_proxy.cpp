// Reports configuration mistakes of a reverse proxy between the console and this node.
#include "../handlers.h"
#include "../proxy.h"
#include "../services.h"

namespace esc::http {

Task<HandlerResult> api_proxy(Call& call) {
  Fields query(call.query);
  PageView page{.address = query.needed_text("page")};
  page.has_websocket = query.truth("websocket").value_or(true);
  if (!page.address.contains("://")) query.reject_field("page", "must be a URL, such as https://HOST/PATH");
  if (const auto read = query.check(); !read) co_return std::unexpected(read.error());
  Json list = Json::array();
  for (const Omission& omission : missing_proxy_settings(call.services.options, call.request, page)) {
    Json lines = Json::object();
    for (const auto& line : omission.lines) lines[std::string(line.where)] = line.text;
    Json json = {{"what", omission.what}, {"effect", omission.effect}};
    json["lines"] = std::move(lines);
    list.push_back(std::move(json));
  }
  Json json = {{"address", call.base}};
  json["left_out"] = std::move(list);
  co_return json_response(json);
}

}  // namespace esc::http
