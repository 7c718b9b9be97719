// Access authorizes the operations of one request against the ACLs (esc/auth/authorizer.h). Handlers use it
// like this:
//
//   const Access access(context, request);
//   item.code = access.check_topic(auth::Operation::read, name);
//
// ACLs are ignored for administrators and when kafka.authorization is "off". In "observe" mode, denials are
// logged and counted, but the operations are allowed. In every mode, only nodes may write to the audit topic.
//
// Threading: one core. Do not keep an Access across a wait, because the connection may close. Checks are
// cheap when authorization is off.
#pragma once

#include <cstdint>
#include <string_view>

#include "esc/auth/acl.h"
#include "esc/broker/core_context.h"
#include "esc/broker/request.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

// The message that accompanies an authorization error code.
inline constexpr std::string_view kNotAuthorized = "the ACLs do not allow this operation";

class Access {
 public:
  Access(CoreContext& context, const Request& request);

  // Returns true if ACLs do not apply to this client.
  [[nodiscard]] bool unlimited() const { return mode_ == settings::AuthorizationMode::off; }

  // Returns `none` if the operation is allowed. Otherwise reports the denial and returns
  // TOPIC_AUTHORIZATION_FAILED (29), GROUP_AUTHORIZATION_FAILED (30), CLUSTER_AUTHORIZATION_FAILED (31) or
  // TRANSACTIONAL_ID_AUTHORIZATION_FAILED (53).
  [[nodiscard]] wire::ErrorCode check(auth::Operation operation, auth::ResourceType type,
                                      std::string_view name) const;
  [[nodiscard]] wire::ErrorCode check_topic(auth::Operation operation, std::string_view name) const {
    return check(operation, auth::ResourceType::topic, name);
  }
  [[nodiscard]] wire::ErrorCode check_group(auth::Operation operation, std::string_view name) const {
    return check(operation, auth::ResourceType::group, name);
  }
  [[nodiscard]] wire::ErrorCode check_cluster(auth::Operation operation) const {
    return check(operation, auth::ResourceType::cluster, auth::kClusterName);
  }
  // Checks access to the settings of a topic, node or consumer group. `resource_type` is the number that
  // Kafka's configuration APIs use.
  [[nodiscard]] wire::ErrorCode check_settings(auth::Operation operation, std::int8_t resource_type,
                                               std::string_view name) const;
  // Checks for Create on the topic or on the cluster. Create on the cluster does not cover the audit topic.
  [[nodiscard]] wire::ErrorCode check_creation(std::string_view topic) const;
  // Checks that the client may obtain a producer id. It needs Write on some topic or IdempotentWrite on the
  // cluster.
  [[nodiscard]] wire::ErrorCode check_producer() const;

  // Returns true if the client has this permission on the cluster resource. Some APIs accept that in place of
  // a permission on the individual resource. Observe mode does not turn a false result into true. The caller
  // therefore goes on to check the individual resource, and that check reports any denial.
  [[nodiscard]] bool has_on_cluster(auth::Operation operation) const;
  // Returns true if the client's Create or Delete permission on the cluster covers this topic. It covers
  // every topic except the audit topic.
  [[nodiscard]] bool cluster_covers(auth::Operation operation, std::string_view topic) const;
  // Returns true if the operation is allowed in the current mode. Does not report a denial.
  [[nodiscard]] bool allows(auth::Operation operation, auth::ResourceType type, std::string_view name) const;
  // Returns true if a response may list the resource. If the result is false, the caller must omit the
  // resource without an error. In observe mode the result is true, and a missing permission is added to
  // CoreContext::omissions().
  [[nodiscard]] bool shows(auth::ResourceType type, std::string_view name,
                           auth::Operation operation = auth::Operation::describe) const;
  [[nodiscard]] bool shows_topic(std::string_view name) const {
    return shows(auth::ResourceType::topic, name);
  }
  // Returns the bit mask for Kafka's authorized_operations response fields.
  [[nodiscard]] std::int32_t authorized_operations(auth::ResourceType type, std::string_view name) const;

 private:
  [[nodiscard]] bool is_audit(auth::ResourceType type, std::string_view name) const;
  [[nodiscard]] std::uint32_t operations(auth::ResourceType type, std::string_view name) const;
  void report(Denials& table, auth::Operation operation, auth::ResourceType type, std::string_view name,
              bool holds) const;
  // Reports a denial. `holds` is true if the denial is enforced. Returns the authorization error in that
  // case, and `none` otherwise.
  [[nodiscard]] wire::ErrorCode reject(auth::Operation operation, auth::ResourceType type,
                                       std::string_view name, bool holds) const;

  CoreContext& context_;
  const Request& request_;
  const ClientIdentity& client_;
  settings::AuthorizationMode mode_;
};

}  // namespace esc::broker
