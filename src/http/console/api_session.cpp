// The console's session: the current user, login and logout.
#include "../handlers.h"
#include "../services.h"

namespace esc::http {

namespace {

constexpr unsigned kLogInFirst = 401;

}  // namespace

// Open to everybody: the console asks it first.
Task<Answer> api_session(Call& call) {
  const SiteOptions& options = call.services.options;
  Outcome<Visitor> visitor{};  // where others can read passwords, nobody looks at them
  if (options.access.takes_passwords) visitor = co_await call.services.house.gate.enter(call.request);
  if (!visitor && visitor.error().status != kLogInFirst) co_return std::unexpected(visitor.error());
  const bool is_known = visitor && !visitor->user.empty();
  Json json = {{"user", is_known ? Json(visitor->user) : Json(nullptr)}};
  json["needs_login"] = options.needs_login();
  json["takes_passwords"] = options.access.takes_passwords;
  co_return json_answer(json);
}

Task<Answer> api_log_in(Call& call) {
  if (!call.services.options.needs_login()) co_return refuse(400, "nobody has to log in at this node");
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  const std::string user = fields.needed_text("user");
  const std::string password = fields.needed_text("password");
  if (user.empty() || password.empty()) fields.refuse_field("password", "is missing, or the user is");
  if (const auto read = fields.check(); !read) co_return std::unexpected(read.error());
  auto cookie = co_await call.services.house.gate.log_in(call.request, user, password);
  if (!cookie) co_return std::unexpected(std::move(cookie.error()));
  ops::HttpAnswer answer = no_content();
  answer.fields.push_back(std::move(*cookie));
  co_return std::move(answer);
}

Task<Answer> api_log_out(Call& call) {
  Gate& gate = call.services.house.gate;
  const Outcome<void> ended = co_await gate.log_out(call.request);
  ops::HttpAnswer answer = ended ? no_content() : trouble_answer(ended.error());
  answer.fields.push_back(gate.cookie_removal(call.request));
  co_return std::move(answer);
}

}  // namespace esc::http
