#include "acl_administrator.h"

#include <algorithm>
#include <array>
#include <utility>

#include "esc/wire/api/create_acls.h"
#include "esc/wire/api/delete_acls.h"
#include "esc/wire/api/incremental_alter_configs.h"
#include "esc/wire/api/upgrade.h"

namespace esc::escsim {
namespace {

using wire::ErrorCode;

constexpr Nanos kOfficerRetry = 50 * kMillisecond;
constexpr Nanos kOfficerTimeout = 10 * kSecond;  // a revocation takes up to six seconds
constexpr Nanos kChangeLost = 8 * kSecond;       // what has not come true by then never will
constexpr std::int16_t kAclVersion = 3;
constexpr std::int8_t kNodeResource = 4;
constexpr std::int8_t kAnything = 1;  // in filters

auth::Acl acl_for(std::string_view user, auth::Permission permission, auth::ResourceType type,
                  std::string_view name) {
  return {.type = type,
          .pattern = auth::PatternType::literal,
          .resource = std::string(name),
          .principal = "User:" + std::string(user),
          .host = "*",
          .operation = auth::Operation::all,
          .permission = permission};
}

}  // namespace

AclAdministrator::AclAdministrator(World& world, std::uint32_t host_number, std::string name, Prng prng,
                                   std::shared_ptr<Standing> guest)
    : Client(world, host_number, std::move(name), prng),
      guest_(std::move(guest)),
      password_(guest_->password) {
  port_ = kOfficePort;
}

Nanos AclAdministrator::work(Nanos now) {
  if (asking_ || quiet()) return INT64_MAX;
  if (now < next_) return next_;
  if (prepared_ < kPreparations) {
    prepare();
  } else if (stopping()) {
    // A connection from before a power failure would lose the request, and each loss costs kChangeLost.
    if (!std::exchange(reconnected_, true)) close_links();
    // A lost request must not take effect after the final ones.
    const Nanos lost_at = std::max(gift_lost_at_, taking_lost_at_);
    if (lost_at != 0 && now < lost_at + kChangeLost) return lost_at + kChangeLost;
    give(static_cast<Way>(restored_), [this](ErrorCode code) {
      if (code == ErrorCode::none) ++restored_;
    });
  } else if (has_taken_) {
    give(way_, [this](ErrorCode code) {
      if (code == ErrorCode::resource_not_found) way_ = Way::deletion;  // an older deletion came true
      if (code != ErrorCode::none) return;
      has_taken_ = false;
      next_ = loop_->now() + prng_.between(200, 2000) * kMillisecond;
    });
  } else {
    take();
  }
  return INT64_MAX;
}

void AclAdministrator::prepare() {
  const Done done = [this](ErrorCode code) {
    if (code == ErrorCode::none || code == ErrorCode::duplicate_resource) ++prepared_;
  };
  using enum auth::ResourceType;
  constexpr auth::Permission kAllow = auth::Permission::allow;
  switch (prepared_) {
    case 0: return finalize(done);
    case 1:
      return alter_user({.name = "root", .action = wire::AlterUserRequest::kCreate, .administrator = 1},
                        "root's", done);
    case 2: {
      std::vector rules = {acl_for("ANONYMOUS", kAllow, topic, "*"), acl_for("ANONYMOUS", kAllow, group, "*"),
                           acl_for("ANONYMOUS", kAllow, cluster, auth::kClusterName)};
      if (world_.scenario.jobs > 0) rules.push_back(acl_for("ANONYMOUS", kAllow, transactional_id, "*"));
      return add_acls(rules, done);
    }
    case 3: return switch_authorization_on(done);
    case 4: return give(Way::deletion, done);
    default: return give(Way::rule, done);
  }
}

// --- the guest
// ------------------------------------------------------------------------------------------------

void AclAdministrator::take() {
  if (!std::exchange(taking_, true)) {
    way_ = static_cast<Way>(prng_.below(kWays));
    if (way_ == Way::password) password_ = "password " + std::to_string(++passwords_);
  }
  const Done done = [this](ErrorCode code) { taken(code); };
  constexpr auth::Permission kDeny = auth::Permission::deny;
  switch (way_) {
    case Way::deletion:
      return alter_user({.name = kGuest, .action = wire::AlterUserRequest::kDelete}, {}, done);
    case Way::lock:
      return alter_user({.name = kGuest, .action = wire::AlterUserRequest::kChange, .locked = 1}, {}, done);
    case Way::password:
      return alter_user({.name = kGuest, .action = wire::AlterUserRequest::kChange}, password_, done);
    case Way::rule: return remove_acls(auth::Permission::allow, done);
    case Way::denial:  // at once with another one, which he does not notice
      return add_acls({acl_for(kGuest, kDeny, auth::ResourceType::topic, "archive"),
                       acl_for(kGuest, kDeny, auth::ResourceType::topic, kTopic)},
                      done);
  }
}

void AclAdministrator::taken(ErrorCode code) {
  const Nanos now = loop_->now();
  world_.trace.event(name_, "revokes access ({}): {}", static_cast<int>(way_), wire::to_string(code));
  // Not found: an earlier try has done it, and nobody has said since when.
  if (code != ErrorCode::none && code != ErrorCode::resource_not_found) return;
  taking_ = false;
  has_taken_ = true;
  next_ = now + prng_.between(200, 2500) * kMillisecond;
  const bool may_be_given_back = gift_lost_at_ != 0 && now < gift_lost_at_ + kChangeLost;
  if (code != ErrorCode::none || may_be_given_back) return;
  guest_->revoked_at = now;
  guest_->revoked_ms = loop_->wall_ms();
  guest_->locked_out = way_ == Way::deletion || way_ == Way::lock || way_ == Way::password;
}

void AclAdministrator::give(Way way, Done done) {
  guest_->revoked_at = 0;
  guest_->locked_out = false;
  guest_->password = password_;
  using User = wire::AlterUserRequest;
  const Done told = [this, way, done = std::move(done)](ErrorCode code) {
    world_.trace.event(name_, "grants access ({}): {}", static_cast<int>(way), wire::to_string(code));
    const bool there = (way == Way::deletion && code == ErrorCode::duplicate_resource) ||
                       (way == Way::denial && code == ErrorCode::resource_not_found);
    done(there ? ErrorCode::none : code);
  };
  switch (way) {
    case Way::deletion: return alter_user({.name = kGuest, .action = User::kCreate}, password_, told);
    case Way::lock: return alter_user({.name = kGuest, .action = User::kChange, .locked = 0}, {}, told);
    case Way::password: return alter_user({.name = kGuest, .action = User::kChange}, password_, told);
    case Way::rule:
      return add_acls({acl_for(kGuest, auth::Permission::allow, auth::ResourceType::topic, kTopic)}, told);
    case Way::denial: return remove_acls(auth::Permission::deny, told);
  }
}

// --- requests
// -------------------------------------------------------------------------------------------------

template <class Response, class Request, class Look>
void AclAdministrator::ask(const Request& request, std::int16_t version, Look look, Done done) {
  asking_ = true;
  const bool gives = has_taken_ || prepared_ < kPreparations || stopping();
  any_link()->call(request, version, kOfficerTimeout,
                   [this, version, look, gives, done = std::move(done)](const ByteView* body) {
                     asking_ = false;
                     next_ = loop_->now() + kOfficerRetry;
                     ErrorCode code = ErrorCode::request_timed_out;
                     if (body != nullptr) {
                       const Reply<Response> answer(*body, version);
                       if (!answer) return world_.model.fail(name_ + ": malformed response");
                       code = look(*answer.operator->());
                     }
                     if (code == ErrorCode::request_timed_out)
                       (gives ? gift_lost_at_ : taking_lost_at_) = loop_->now();
                     done(code);
                   });
}

// A new cluster that has lost its processes in its first moments has no users before.
void AclAdministrator::finalize(Done done) {
  ask<wire::UpgradeResponse>(
      wire::UpgradeRequest{.finalize = !world_.scenario.upgrades}, 0,
      [](const wire::UpgradeResponse& answer) {
        const bool risen = answer.level >= static_cast<std::int32_t>(kFeatureLevelMax.value());
        return answer.error_code == ErrorCode::none && !risen ? ErrorCode::not_controller : answer.error_code;
      },
      std::move(done));
}

void AclAdministrator::switch_authorization_on(Done done) {
  using Asked = wire::IncrementalAlterConfigsRequest;
  Asked::Resource::Config configs[] = {{}};
  configs[0].name = "kafka.rights";
  configs[0].value = std::string_view("on");
  Asked::Resource resources[] = {{}};
  resources[0].resource_type = kNodeResource;
  resources[0].configs = configs;
  Asked request;
  request.resources = resources;
  ask<wire::IncrementalAlterConfigsResponse>(
      request, 1,
      [](const wire::IncrementalAlterConfigsResponse& answer) { return answer.responses[0].error_code; },
      std::move(done));
}

void AclAdministrator::alter_user(wire::AlterUserRequest request, const std::string& password, Done done) {
  const std::string salted = password.empty() ? std::string()
                                              : auth::salted_password(auth::Hash::sha_256, password,
                                                                      kGuestSalt, auth::kIterationsMin);
  const std::array upsertions = {
      wire::AlterUserRequest::Upsertion{.mechanism = std::to_underlying(auth::Hash::sha_256),
                                        .iterations = auth::kIterationsMin,
                                        .salt = as_bytes(kGuestSalt),
                                        .salted_password = as_bytes(salted)}};
  if (!password.empty()) request.upsertions = upsertions;
  ask<wire::AlterUserResponse>(
      request, 0, [](const wire::AlterUserResponse& answer) { return answer.error_code; }, std::move(done));
}

void AclAdministrator::add_acls(const std::vector<auth::Acl>& rules, Done done) {
  std::vector<wire::CreateAclsRequest::Creation> creations;
  for (const auth::Acl& rule : rules) {
    creations.push_back({.resource_type = std::to_underlying(rule.type),
                         .resource_name = rule.resource,
                         .resource_pattern_type = std::to_underlying(rule.pattern),
                         .principal = rule.principal,
                         .host = rule.host,
                         .operation = std::to_underlying(rule.operation),
                         .permission_type = std::to_underlying(rule.permission)});
  }
  wire::CreateAclsRequest request;
  request.creations = creations;
  ask<wire::CreateAclsResponse>(
      request, kAclVersion,
      [](const wire::CreateAclsResponse& answer) {
        for (const auto& result : answer.results)
          if (result.error_code != ErrorCode::none) return result.error_code;
        return ErrorCode::none;
      },
      std::move(done));
}

void AclAdministrator::remove_acls(auth::Permission permission, Done done) {
  const std::string principal = "User:" + std::string(kGuest);
  wire::AclFilter filters[] = {{}};
  filters[0].resource_type_filter = filters[0].pattern_type_filter = filters[0].operation = kAnything;
  filters[0].principal_filter = std::string_view(principal);
  filters[0].permission_type = std::to_underlying(permission);
  wire::DeleteAclsRequest request;
  request.filters = filters;
  ask<wire::DeleteAclsResponse>(
      request, kAclVersion,
      [](const wire::DeleteAclsResponse& answer) {
        const auto& result = answer.filter_results[0];
        if (result.error_code != ErrorCode::none) return result.error_code;
        for (const auto& rule : result.matching_acls)
          if (rule.error_code != ErrorCode::none) return rule.error_code;
        return result.matching_acls.empty() ? ErrorCode::resource_not_found : ErrorCode::none;
      },
      std::move(done));
}

}  // namespace esc::escsim
