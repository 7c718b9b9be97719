// user list, create, password, alter, delete: who may log in.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

#include "administrator.h"
#include "commands.h"
#include "esc/auth/credential.h"
#include "esc/base/random_bytes.h"
#include "esc/wire/api/alter_user.h"
#include "esc/wire/api/describe_user_scram_credentials.h"
#include "esc/wire/api/describe_users.h"
#include "json.h"
#include "outcome.h"
#include "password.h"
#include "table.h"

namespace esc::esctl {

namespace {

using UserChange = wire::AlterUserRequest;
using Users = wire::DescribeUsersResponse;

struct Salt {
  std::string bytes = random_bytes(auth::kSaltBytes);
  std::int32_t iterations = auth::kIterationsMin;
};

Status change(Client& client, const UserChange& request, std::string_view what) {
  const auto reply = client.call<wire::AlterUserResponse>(request);
  if (!reply) return std::unexpected(reply.error());
  if (reply->message.error_code == wire::ErrorCode::none) return {};
  return std::unexpected(server_error(fmt::format("cannot {} user {}", what, request.name),
                                      reply->message.error_code, reply->message.error_message));
}

Status change(const Options& options, const UserChange& request, std::string_view what) {
  auto client = connect_as_administrator(options);
  if (!client) return std::unexpected(client.error());
  return change(*client, request, what);
}

constexpr std::array kHashes = {auth::Hash::sha_256, auth::Hash::sha_512};
using Salts = std::array<Salt, kHashes.size()>;

// Those that the user has: two passwords that count at a time share them.
Status take_salts(Client& client, std::string_view user, Salts& salts) {
  const wire::String name = user;
  const auto reply =
      client.call<Users>(wire::DescribeUsersRequest{.users = wire::Array<wire::String>(&name, 1)});
  if (!reply) return std::unexpected(reply.error());
  for (const Users::User& known : reply->message.users) {
    for (const auto& credential : known.credentials) {
      const auto at =
          std::ranges::find(kHashes, static_cast<auth::Hash>(credential.mechanism)) - kHashes.begin();
      if (static_cast<std::size_t>(at) < salts.size())
        salts[static_cast<std::size_t>(at)] = {std::string(as_text(credential.salt)), credential.iterations};
    }
  }
  return {};
}

// The request with the password, which itself stays here.
Status change_with_password(Client& client, UserChange request, std::string_view password,
                            std::string_view what) {
  Salts salts;
  if (request.former_ms > 0) {
    if (Status status = take_salts(client, request.name, salts); !status) return status;
  }
  std::array<std::string, kHashes.size()> salted;
  std::array<UserChange::Upsertion, kHashes.size()> upsertions;
  for (std::size_t i = 0; i < kHashes.size(); ++i) {
    const auto& [salt, iterations] = salts[i];
    salted[i] = auth::salted_password(kHashes[i], password, salt, iterations);
    upsertions[i] = {.mechanism = std::to_underlying(kHashes[i]),
                     .iterations = iterations,
                     .salt = as_bytes(salt),
                     .salted_password = as_bytes(salted[i])};
  }
  request.upsertions = upsertions;
  return change(client, request, what);
}
Status change_with_password(const Options& options, const UserChange& request, std::string_view password,
                            std::string_view what) {
  auto client = connect_as_administrator(options);
  if (!client) return std::unexpected(client.error());
  return change_with_password(*client, request, password, what);
}

Result<std::string> wanted_password(const UserPasswordOptions& user) {
  return user.generate ? make_password() : read_password(user.password_file, user.name);
}

// `done`: "created". A password that was made here is shown, this once.
void print_done(const Options& options, const std::string& name, const char* done,
                const std::string& made_password = "") {
  if (options.output == Output::json) {
    Json json = Json::object();
    json.set("user", name).set(done, true);
    if (!made_password.empty()) json.set("password", made_password);
    fmt::print("{}\n", json.text());
    return;
  }
  fmt::print("User {} {}.\n", shown(name), done);
  if (!made_password.empty()) fmt::print("Password: {}\n", made_password);
}

std::vector<std::string> mechanisms_of(const Users::User& user) {
  std::vector<std::string> names;
  for (const auto& credential : user.credentials) {
    const auto hash = static_cast<auth::Hash>(credential.mechanism);
    const bool is_known = hash == auth::Hash::sha_256 || hash == auth::Hash::sha_512;
    names.push_back(is_known ? std::string(auth::mechanism_name(hash))
                             : fmt::format("mechanism {}", credential.mechanism));
  }
  return names;
}

void print_users(const Options& options, const Users& answer) {
  Json users = Json::array();
  Table table({{"USER"}, {"ADMINISTRATOR"}, {"LOCKED"}, {"LOGS IN BY"}});
  for (const Users::User& user : answer.users) {
    const std::vector<std::string> mechanisms = mechanisms_of(user);
    Json names = Json::array();
    for (const std::string& each : mechanisms) names.push(each);
    Json item = Json::object();
    item.set("user", std::string(user.name)).set("administrator", user.administrator);
    users.push(item.set("locked", user.locked).set("mechanisms", std::move(names)));
    table.add({std::string(user.name), user.administrator ? "yes" : "no", user.locked ? "yes" : "no",
               mechanisms.empty() ? "-" : fmt::format("{}", fmt::join(mechanisms, ", "))});
  }
  if (options.output == Output::json) {
    fmt::print("{}\n", Json::object().set("users", std::move(users)).text());
  } else {
    fmt::print("{}", table.empty() ? "There are no users.\n" : table.text());
  }
}

}  // namespace

Status user_list(const Options& options) {
  auto client = connect_as_administrator(options);
  if (!client) return std::unexpected(client.error());
  const auto reply = client->call<Users>(wire::DescribeUsersRequest{.users = std::nullopt});
  if (!reply) return std::unexpected(reply.error());
  if (reply->message.error_code != wire::ErrorCode::none)
    return std::unexpected(
        server_error("cannot list users", reply->message.error_code, reply->message.error_message));
  print_users(options, reply->message);
  return {};
}

Status create_administrator(const Options& options, const std::string& name, std::string_view password) {
  const UserChange request{.name = name, .action = UserChange::kCreate, .administrator = 1};
  return change_with_password(options, request, password, "create");
}

Status user_create(const Options& options, const UserPasswordOptions& user) {
  const auto password = wanted_password(user);
  if (!password) return std::unexpected(password.error());
  const UserChange request{
      .name = user.name, .action = UserChange::kCreate, .administrator = user.administrator};
  if (Status status = change_with_password(options, request, *password, "create"); !status) return status;
  print_done(options, user.name, "created", user.generate ? *password : "");
  return {};
}

Status user_password(const Options& options, const UserPasswordOptions& user) {
  const auto password = wanted_password(user);
  if (!password) return std::unexpected(password.error());
  const UserChange request{.name = user.name, .action = UserChange::kChange, .former_ms = user.former_ms};
  if (Status status = change_with_password(options, request, *password, "change"); !status) return status;
  print_done(options, user.name, "changed", user.generate ? *password : "");
  return {};
}

Status user_alter(const Options& options, const UserAlterOptions& user) {
  if (!user.administrator && !user.locked)
    return fail(Errc::invalid_argument,
                "nothing to change: give --lock, --unlock, --administrator or --no-administrator");
  UserChange request{.name = user.name, .action = UserChange::kChange};
  if (user.administrator) request.administrator = *user.administrator;
  if (user.locked) request.locked = *user.locked;
  if (Status status = change(options, request, "change"); !status) return status;
  print_done(options, user.name, "changed");
  return {};
}

Status user_delete(const Options& options, const std::string& name) {
  const UserChange request{.name = name, .action = UserChange::kDelete};
  if (Status status = change(options, request, "delete"); !status) return status;
  print_done(options, name, "deleted");
  return {};
}

// --- from Kafka -------------------------------------------------------------------------------------------

namespace {

struct Taken {
  std::vector<std::string> users;  // who log in by SCRAM
  std::set<auth::Rule> rules;
  std::vector<std::string> left_out;  // rules that mean nothing here, and why
};

Result<Taken> ask_kafka(const Options& options, const UserImportOptions& from) {
  client::Access access;
  if (!from.command_config.empty()) {
    auto file = client::read_access(from.command_config);
    if (!file) return std::unexpected(file.error());
    for (const std::string& warning : client::warnings_of(*file, from.command_config))
      fmt::print(stderr, "esctl: {}\n", warning);
    access = std::move(file->access);
  }
  const AccessForNow for_kafka(std::move(access));
  auto kafka = cluster_at(client::addresses_in(from.bootstrap)).any(options.deadline());
  if (!kafka) return std::unexpected(kafka.error());
  Taken taken;
  const auto users = kafka->call<wire::DescribeUserScramCredentialsResponse>(
      wire::DescribeUserScramCredentialsRequest{.users = std::nullopt});
  if (!users) return std::unexpected(users.error());
  if (users->message.error_code != wire::ErrorCode::none)
    return std::unexpected(server_error("cannot list Kafka's users", users->message.error_code,
                                        users->message.error_message.value_or("")));
  for (const auto& user : users->message.results) taken.users.emplace_back(user.user);
  const auto rules = rules_of(*kafka);
  if (!rules) return std::unexpected(rules.error());
  for (const auth::Rule& rule : *rules) {
    if (const Status status = auth::check(rule); status) {
      taken.rules.insert(rule);
    } else {
      taken.left_out.push_back(
          fmt::format("{}, {}: {}", shown(rule.principal), shown(rule.resource), status.error().message));
    }
  }
  return taken;
}

struct Imported {
  std::string user;
  std::string password;  // empty: none was made
  bool is_new = true;
};

void print_imported(const Options& options, const std::vector<Imported>& users, const Taken& taken) {
  if (options.output == Output::json) {
    Json list = Json::array();
    for (const Imported& each : users) {
      Json user = Json::object();
      user.set("user", each.user).set("created", each.is_new);
      list.push(user.set("password", each.password.empty() ? Json() : Json(each.password)));
    }
    Json left_out = Json::array();
    for (const std::string& each : taken.left_out) left_out.push(each);
    Json json = Json::object();
    json.set("users", std::move(list)).set("rules", taken.rules.size());
    fmt::print("{}\n", json.set("left_out", std::move(left_out)).text());
    return;
  }
  Table table({{"USER"}, {"PASSWORD"}});
  for (const Imported& each : users) {
    table.add({each.user, !each.is_new            ? "as it was: there is such a user"
                          : each.password.empty() ? "none yet: esctl user password"
                                                  : each.password});
  }
  fmt::print("{}{} rules taken over.\n", table.empty() ? "" : table.text(), taken.rules.size());
  for (const std::string& each : taken.left_out) fmt::print("Left out: {}\n", each);
}

}  // namespace

Status user_import(const Options& options, const UserImportOptions& from) {
  const auto taken = ask_kafka(options, from);
  if (!taken) return std::unexpected(taken.error());
  auto client = connect_as_administrator(options);
  if (!client) return std::unexpected(client.error());
  if (!taken->rules.empty()) {
    if (Status status = make_rules(*client, taken->rules); !status) return status;
  }
  std::vector<Imported> users;
  Status status;
  for (const std::string& name : taken->users) {
    Imported user{.user = name, .password = from.generate ? make_password() : std::string()};
    const UserChange request{.name = name, .action = UserChange::kCreate};
    status = from.generate ? change_with_password(*client, request, user.password, "create")
                           : change(*client, request, "create");
    user.is_new = status.has_value();
    if (!status && status.error().code != Errc::already_exists) break;
    if (!status) user.password.clear();
    status = Status();
    users.push_back(std::move(user));
  }
  print_imported(options, users, *taken);  // also before a failure: passwords are told once
  return status;
}

}  // namespace esc::esctl
