// What the client of a request may do, for the handlers: the rules of the catalog (esc/auth/authorizer.h),
// and whether they hold.
//
//   const Access access(context, request);
//   item.code = access.check_topic(auth::Operation::read, name);
//
// While kafka.rights is off everybody may do everything, and an administrator always may. While it observes,
// nothing is refused, but what would be is logged and counted. Only nodes write to the topic of the audit, if
// there is one.
//
// Threading: one core; made anew whenever somebody asks, for the connection may end. Cheap when rights are
// off.
#pragma once

#include <cstdint>
#include <string_view>

#include "esc/auth/acl.h"
#include "esc/broker/core_context.h"
#include "esc/broker/request.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

// For people, beside the code.
inline constexpr std::string_view kNotAuthorized = "the ACLs do not allow this operation";

// An older node would ignore a DENY for a CIDR range or a user group, and it rejects ACLs that have no
// effect.
inline constexpr FeatureLevel kLevelOfAllAcls{4};

class Access {
 public:
  Access(CoreContext& context, const Request& request);

  // No rule counts for this client.
  [[nodiscard]] bool unlimited() const { return mode_ == AuthorizationMode::off; }

  // None, or how Kafka refuses an operation on a resource of this type: 29, 30, 31, 53.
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
  // For the settings of what Kafka gives this number: a topic, the nodes, a consumer group.
  [[nodiscard]] wire::ErrorCode check_settings(auth::Operation operation, std::int8_t resource_type,
                                               std::string_view name) const;
  // Who may create topics on the cluster may create each, but for the audit's.
  [[nodiscard]] wire::ErrorCode check_creation(std::string_view topic) const;
  // Who may ask how the cluster is may also find out whether it stores events. Nodes try that for him
  // (admin/canaries.h), but esctl of release 0.2.0 writes canaries itself, and makes their topic.
  [[nodiscard]] bool tries_canaries() const;
  // Who may write to any topic may have a producer id.
  [[nodiscard]] wire::ErrorCode check_producer() const;

  // Whether an ACL grants this operation on the cluster, for APIs that accept it in place of their usual
  // permission. Observe mode makes no exception here, so that the usual check runs and reports.
  [[nodiscard]] bool has_on_cluster(auth::Operation operation) const;
  // Whether Create or Delete on the cluster covers this topic. It covers all but the audit topic.
  [[nodiscard]] bool cluster_covers(auth::Operation operation, std::string_view topic) const;
  // Whether the ACLs let the operation pass in the current mode. Nothing is reported.
  [[nodiscard]] bool allows(auth::Operation operation, auth::ResourceType type, std::string_view name) const;
  // The same for a part of a response that is omitted without an error. Observe mode reports the omission.
  [[nodiscard]] bool shows(auth::ResourceType type, std::string_view name,
                           auth::Operation operation = auth::Operation::describe) const;
  [[nodiscard]] bool shows_topic(std::string_view name) const {
    return shows(auth::ResourceType::topic, name);
  }
  // As clients are told them.
  [[nodiscard]] std::int32_t authorized_operations(auth::ResourceType type, std::string_view name) const;

 private:
  [[nodiscard]] bool is_audit(auth::ResourceType type, std::string_view name) const;
  [[nodiscard]] std::uint32_t operations(auth::ResourceType type, std::string_view name) const;
  void report(Denials& table, auth::Operation operation, auth::ResourceType type, std::string_view name,
              bool holds) const;
  // Unless the refusal holds it is only told.
  [[nodiscard]] wire::ErrorCode reject(auth::Operation operation, auth::ResourceType type,
                                       std::string_view name, bool holds) const;

  CoreContext& context_;
  const Request& request_;
  const ClientIdentity& client_;
  AuthorizationMode mode_;
};

}  // namespace esc::broker
