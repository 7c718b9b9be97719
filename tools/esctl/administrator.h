// Connections and requests for the commands that manage users and ACLs.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "client.h"
#include "commands.h"
#include "esc/client/server_kind.h"
#include "esc/wire/api/describe_users.h"

namespace esc::esctl {

// Returns --socket if it is given. Otherwise, returns the local admin socket if it is accessible and no
// bootstrap server was specified, or else an empty string. Any client of an admin socket is an administrator.
[[nodiscard]] std::string admin_socket(const Options& options);
// Connects to admin_socket(), or else to a bootstrap server.
[[nodiscard]] Result<Client> connect_as_administrator(const Options& options);

// Creates an administrator. Fails with Errc::already_exists if the user exists.
[[nodiscard]] Status create_administrator(const Options& options, const std::string& name,
                                          std::string_view password);
// With an empty password the user gets no credentials.
[[nodiscard]] Status create_user(Client& client, const std::string& name, std::string_view password);
// Locks the user, and creates it without credentials if it does not exist. Returns true if it is new.
[[nodiscard]] Result<bool> lock_user(Client& client, const std::string& name);
[[nodiscard]] Result<Reply<wire::DescribeUsersResponse>> describe_user(Client& client, wire::String name);

using client::ServerKind;
[[nodiscard]] Result<ServerKind> identify_server(Client& client);

// Returns all ACLs of the server, which may be escd or Apache Kafka.
[[nodiscard]] Result<std::set<auth::Acl>> fetch_acls(Client& client);
[[nodiscard]] Status make_acls(Client& client, std::span<const auth::Acl> rules);

}  // namespace esc::esctl
