// The `esctl context` commands.
#include <fmt/format.h>

#include <filesystem>

#include "commands.h"
#include "context_store.h"
#include "json.h"
#include "table.h"

namespace esc::esctl {

namespace {

Json text_or_null(const std::string& text) {
  return text.empty() ? Json() : Json(text);
}

void print_context_change(const Options& options, const char* field, const std::string& name,
                          const std::string& text) {
  fmt::print("{}\n",
             options.output == Output::json ? Json::object().set(field, text_or_null(name)).text() : text);
}

}  // namespace

Status context_create(const Options& options, const std::string& name, bool replaces) {
  if (const auto existing = load_context(name);
      !replaces && (existing || existing.error().code == Errc::corruption))
    return fail(Errc::already_exists,
                fmt::format("context {} already exists. To change it, add --replace", name));
  const std::string file = options.given.command_config.value_or("");
  const auto settings = with_command_config({.bootstrap = options.given.bootstrap, .command_config = file});
  if (!settings) return std::unexpected(settings.error());
  if (!file.empty() && !std::filesystem::is_regular_file(file))
    return fail(Errc::invalid_argument,
                "a context stores the path of --command-config, which must therefore be a regular file");
  if (settings->bootstrap.empty())
    return fail(Errc::invalid_argument,
                "a context needs --bootstrap, or a --command-config file with bootstrap.servers");
  if (Status status = save_context(
          {name, settings->bootstrap, file.empty() ? file : std::filesystem::absolute(file).string()});
      !status)
    return status;
  const std::string advice =
      current_context() == name ? "" : " To make it the default, run esctl context use " + name;
  print_context_change(options, "created", name, fmt::format("Context {} saved.{}", name, advice));
  return {};
}

Status context_use(const Options& options, const std::string& name) {
  if (const auto context = load_context(name); !context && !name.empty())
    return std::unexpected(context.error());
  if (Status status = set_current_context(name); !status) return status;
  print_context_change(
      options, "current", name,
      name.empty() ? "No context is current." : fmt::format("The current context is {}.", name));
  if (name.empty()) return {};
  if (const auto settings = choose_connection({}, true); settings && settings->context != name)
    fmt::print(stderr, "esctl: {} overrides the current context. Unset it, or pass --context\n",
               settings->source == "bootstrap.servers" ? "ESC_COMMAND_CONFIG" : settings->source);
  return {};
}

Status context_delete(const Options& options, const std::string& name) {
  const bool was_current = current_context() == name;
  if (Status status = remove_context(name); !status) return status;
  print_context_change(
      options, "deleted", name,
      fmt::format("Context {} deleted.{}", name, was_current ? " No context is current." : ""));
  return {};
}

Status context_list(const Options& options) {
  const auto names = context_names();
  if (!names) return std::unexpected(names.error());
  const auto current = current_context();
  if (!current) return std::unexpected(current.error());
  Status status;
  Json list = Json::array();
  Table table({{"CONTEXT"}, {"CURRENT"}, {"BOOTSTRAP"}, {"COMMAND CONFIG"}});
  for (const std::string& name : *names) {
    const auto context = load_context(name);
    if (!context) {
      add_failure(status, context.error());
      continue;
    }
    table.add({name, name == *current ? "yes" : "no", context->bootstrap,
               context->command_config.empty() ? "-" : context->command_config});
    Json json = Json::object();
    json.set("context", name).set("current", name == *current).set("bootstrap", context->bootstrap);
    list.push(json.set("command_config", text_or_null(context->command_config)));
  }
  if (options.output == Output::json) {
    fmt::print("{}\n", list.text());
  } else {
    fmt::print("{}", names->empty()
                         ? "No contexts. To add one, run esctl context create NAME --bootstrap HOST:PORT\n"
                         : table.text());
  }
  return status;
}

Status context_show(const Options& options) {
  if (const std::string error = check_environment(options.given); !error.empty())
    return fail(Errc::invalid_argument, error);
  auto settings = choose_connection(options.given, true);
  if (!settings) return std::unexpected(settings.error());
  if (settings->bootstrap.empty()) settings->bootstrap = kDefaultBootstrap;
  if (options.output == Output::json) {
    Json json = Json::object();
    json.set("context", text_or_null(settings->context)).set("bootstrap", settings->bootstrap);
    json.set("source", settings->source).set("command_config", text_or_null(settings->command_config));
    fmt::print("{}\n", json.text());
  } else {
    fmt::print("Context         {}\nBootstrap       {} ({})\nCommand config  {}\n",
               settings->context.empty() ? "-" : settings->context, shown(settings->bootstrap),
               settings->source, settings->command_config.empty() ? "-" : shown(settings->command_config));
  }
  return {};
}

}  // namespace esc::esctl
