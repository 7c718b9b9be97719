// The way to a node for commands that need an administrator.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "client.h"
#include "commands.h"
#include "esc/wire/api/describe_users.h"

namespace esc::esctl {

// Who may open a node's own socket is an administrator there, so it is tried first where nobody names another
// way.
[[nodiscard]] Result<Client> connect_as_administrator(const Options& options);

// The first one, say, with this password. Errc::already_exists: there is a user of that name.
[[nodiscard]] Status create_administrator(const Options& options, const std::string& name,
                                          std::string_view password);
// With an empty password the user gets no credentials.
[[nodiscard]] Status create_user(Client& client, const std::string& name, std::string_view password);
// Locks the user, and creates it without credentials if it does not exist. Returns true if it is new.
[[nodiscard]] Result<bool> lock_user(Client& client, const std::string& name);
[[nodiscard]] Result<Reply<wire::DescribeUsersResponse>> describe_user(Client& client, wire::String name);

struct ServerKind {
  // True for escd from feature level 2 on. Kafka closes the connection at a request for one of escd's own
  // APIs.
  bool is_escd = false;
  std::int16_t metadata_version = 0;  // of Kafka with KRaft
};
[[nodiscard]] Result<ServerKind> identify_server(Client& client);

// All rules that the server has, which may be Kafka's own.
[[nodiscard]] Result<std::set<auth::Acl>> rules_of(Client& client);
[[nodiscard]] Status make_acls(Client& client, std::span<const auth::Acl> rules);

}  // namespace esc::esctl
