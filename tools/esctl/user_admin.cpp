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
  const auto reply = describe_user(client, user);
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
  Table table({{"USER"}, {"ADMINISTRATOR"}, {"LOCKED"}, {"MECHANISMS"}, {"GROUPS"}});
  for (const Users::User& user : answer.users) {
    const std::vector<std::string> mechanisms = mechanisms_of(user);
    Json item = Json::object();
    item.set("user", std::string(user.name)).set("administrator", user.administrator);
    users.push(item.set("locked", user.locked)
                   .set("mechanisms", json_array(mechanisms))
                   .set("groups", json_array(user.groups)));
    table.add({std::string(user.name), user.administrator ? "yes" : "no", user.locked ? "yes" : "no",
               mechanisms.empty() ? "-" : fmt::format("{}", fmt::join(mechanisms, ", ")),
               user.groups.empty() ? "-" : fmt::format("{}", fmt::join(user.groups, ", "))});
  }
  if (options.output == Output::json) {
    fmt::print("{}\n", Json::object().set("users", std::move(users)).text());
  } else {
    fmt::print("{}", table.empty() ? "There are no users.\n" : table.text());
  }
}

// A caller that has just given up its own role may be unable to ask.
void warn_if_administrator(const Options& options, const std::string& name) {
  auto client = connect_as_administrator(options);
  if (!client) return;
  const auto reply = describe_user(*client, name);
  if (!reply || std::ranges::none_of(reply->message.users, &Users::User::administrator)) return;
  fmt::print(stderr,
             "esctl: {} is still an administrator through a user group in kafka.administrators; use "
             "--remove-group\n",
             shown(name));
}

}  // namespace

Result<Reply<Users>> describe_user(Client& client, wire::String name) {
  return client.call<Users>(wire::DescribeUsersRequest{.users = wire::Array<wire::String>(&name, 1)});
}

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

Status create_user(Client& client, const std::string& name, std::string_view password) {
  const UserChange request{.name = name, .action = UserChange::kCreate};
  return password.empty() ? change(client, request, "create")
                          : change_with_password(client, request, password, "create");
}

Result<bool> lock_user(Client& client, const std::string& name) {
  Status status = change(client, {.name = name, .action = UserChange::kCreate, .locked = 1}, "create");
  if (status) return true;
  if (status.error().code == Errc::already_exists)
    status = change(client, {.name = name, .action = UserChange::kChange, .locked = 1}, "lock");
  if (!status) return std::unexpected(status.error());
  return false;
}

Status user_create(const Options& options, const UserPasswordOptions& user) {
  const auto password = wanted_password(user);
  if (!password) return std::unexpected(password.error());
  const std::vector<wire::String> groups(user.groups.begin(), user.groups.end());
  const UserChange request{.name = user.name,
                           .action = UserChange::kCreate,
                           .administrator = user.administrator,
                           .groups_added = groups};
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
  if (!user.administrator && !user.locked && user.groups_added.empty() && user.groups_removed.empty())
    return fail(Errc::invalid_argument,
                "nothing to change: specify --lock, --unlock, --administrator, --no-administrator, "
                "--add-group or --remove-group");
  const std::vector<wire::String> removed(user.groups_removed.begin(), user.groups_removed.end());
  const std::vector<wire::String> added(user.groups_added.begin(), user.groups_added.end());
  UserChange request{
      .name = user.name, .action = UserChange::kChange, .groups_removed = removed, .groups_added = added};
  if (user.administrator) request.administrator = *user.administrator;
  if (user.locked) request.locked = *user.locked;
  if (Status status = change(options, request, "change"); !status) return status;
  print_done(options, user.name, "changed");
  if (user.administrator == false) warn_if_administrator(options, user.name);
  return {};
}

Status user_delete(const Options& options, const std::string& name) {
  const UserChange request{.name = name, .action = UserChange::kDelete};
  if (Status status = change(options, request, "delete"); !status) return status;
  print_done(options, name, "deleted");
  return {};
}

}  // namespace esc::esctl
