#include "esc/catalog/mirror_access.h"

#include "esc/base/fields.h"
#include "esc/base/text.h"
#include "esc/catalog/quota_keys.h"
#include "esc/catalog/user_change.h"
#include "mirror_rules.h"

namespace esc::catalog {
namespace {

constexpr std::size_t kAccessStepBytes = 64 * kKiB;
constexpr std::size_t kAccessNotesMax = 100;
constexpr std::size_t kCopiedUserBytesMax = 32 * kKiB;

// Decides which entries a mirror may write. Each *_problem() returns an empty text if the mirror may.
struct AccessRules {
  const Catalog& catalog;
  const NodeOptions& options;
  const Mirror& mirror;
  const CopiedAccess& copied = catalog.copied_access(mirror.id);

  [[nodiscard]] bool exists(const auth::Acl& acl) const {
    return catalog.acls_of_principal(acl.principal).contains(acl);
  }
  [[nodiscard]] bool may_own(const auth::Acl& acl) const {
    return auth::check(acl) && (!exists(acl) || mirror.reverse || catalog.is_copied(acl));
  }
  [[nodiscard]] std::string quotas_problem(const QuotaEntity& entity, const QuotaValues& values) const {
    std::string problem = entity_problem(entity);
    for (const auto& [key, value] : values) {
      if (problem.empty()) problem = quota_problem(entity, key, value);
    }
    const bool is_local = catalog.quotas().contains(entity) && !copied.quotas.contains(entity);
    return is_local && !mirror.reverse ? "this cluster has its own quotas for the entity" : problem;
  }
  [[nodiscard]] std::string user_problem(const AccessValues::WholeUser& user) const {
    const User* const local = catalog.find_user(user.name);
    if (is_administrator(options, user) || (local != nullptr && is_administrator(options, *local)))
      return "a mirror neither creates nor changes administrators";
    if (local != nullptr && !copied.users.contains(user.name) && !mirror.reverse)
      return "this cluster has its own user of that name";
    const auto is_usable = [](const auth::Credential& each) {
      const std::size_t bytes = each.hash == auth::Hash::sha_256   ? 32
                                : each.hash == auth::Hash::sha_512 ? 64
                                                                   : 0;
      return bytes > 0 && each.stored_key.size() == bytes && each.server_key.size() == bytes &&
             each.iterations >= auth::kIterationsMin && each.iterations <= auth::kIterationsMax;
    };
    if (encode_fields(user).size() > kCopiedUserBytesMax ||
        !std::ranges::all_of(user.credentials, is_usable) ||
        !std::ranges::all_of(user.former, is_usable, &auth::FormerCredential::credential))
      return "this release cannot use the credentials";
    return auth::user_name_problem(user.name);
  }
};

// Divides changes into admin requests of a limited size.
class AccessSteps {
 public:
  explicit AccessSteps(Index mirror) : mirror_(mirror) {}

  // Returns the change to which the caller must add the entry.
  template <class Entry>
  command::CopyAccess& with_room_for(const Entry& entry) {
    if (steps.empty() || bytes_ > kAccessStepBytes) {
      steps.push_back({{mirror_}});
      bytes_ = 0;
    }
    bytes_ += encode_fields(entry).size();
    return steps.back().change;
  }

  std::vector<CopyAccess> steps;

 private:
  Index mirror_;
  std::size_t bytes_ = 0;
};

struct AccessPlanner {
  AccessRules rules;
  AccessSteps restrictions{rules.mirror.id};
  AccessSteps others{rules.mirror.id};
  std::vector<std::string> notes{};

  void note(const std::string& subject, const std::string& problem) {
    if (notes.size() < kAccessNotesMax) notes.push_back(subject + " is not copied: " + problem);
  }
  void plan_acls(const std::set<auth::Acl>& source, bool may_grant);
  void plan_quotas(const Catalog::Quotas& source);
  void plan_users(const std::vector<AccessValues::WholeUser>& source);
};

void AccessPlanner::plan_acls(const std::set<auth::Acl>& source, bool may_grant) {
  for (const auth::Acl& acl : rules.copied.acls) {
    const bool restricts = acl.permission == auth::Permission::allow;
    if (!source.contains(acl) && (restricts || may_grant))
      (restricts ? restrictions : others).with_room_for(acl).removed.acls.push_back(acl);
  }
  for (const auth::Acl& acl : source) {
    const bool restricts = acl.permission == auth::Permission::deny;
    if (!rules.copied.acls.contains(acl) && rules.may_own(acl) && (restricts || may_grant))
      (restricts ? restrictions : others).with_room_for(acl).added.acls.push_back(acl);
  }
}

void AccessPlanner::plan_quotas(const Catalog::Quotas& source) {
  for (const QuotaEntity& entity : rules.copied.quotas) {
    if (!source.contains(entity)) others.with_room_for(entity).removed.quotas.push_back(entity);
  }
  for (const auto& quota : source) {
    const auto local = rules.catalog.quotas().find(quota.first);
    const bool is_equal = local != rules.catalog.quotas().end() && local->second == quota.second;
    const std::string problem = rules.quotas_problem(quota.first, quota.second);
    if (problem.empty() && !(is_equal && rules.copied.quotas.contains(quota.first)))
      others.with_room_for(quota).added.quotas.emplace_back(quota);
    if (problem.empty() || is_equal) continue;
    std::string subject = "the quota for";
    for (const EntityPart& part : kEntityParts) {
      const std::string& name = quota.first.*part.name;
      if ((quota.first.named & part.bit) != 0)
        subject.append(" ").append(part.type).append(" ").append(name.empty() ? "<default>" : shown(name));
    }
    note(subject, problem);
  }
}

// A locked user also shuts out certificates and tokens with its name, so its deletion is no restriction.
void AccessPlanner::plan_users(const std::vector<AccessValues::WholeUser>& source) {
  std::set<std::string_view> wanted;
  for (const AccessValues::WholeUser& user : source) {
    const User* const local = rules.catalog.find_user(user.name);
    const bool is_equal = local != nullptr && *local == user;
    if (const std::string problem = rules.user_problem(user); !problem.empty()) {
      if (!is_equal) note("user " + shown(user.name), problem);
    } else if (wanted.insert(user.name).second && !(is_equal && rules.copied.users.contains(user.name))) {
      (user.locked ? restrictions : others).with_room_for(user).added.users.push_back(user);
    }
  }
  for (const std::string& name : rules.copied.users) {
    if (!wanted.contains(name))
      (rules.catalog.find_user(name)->locked ? others : restrictions)
          .with_room_for(name)
          .removed.users.push_back(name);
  }
}

std::unexpected<Rejected> too_many(std::size_t limit, const std::string& entries) {
  return rejected(wire::ErrorCode::policy_violation, "a cluster can have at most " + std::to_string(limit) +
                                                         " " + entries +
                                                         "; delete unused ones here or in the source");
}

}  // namespace

AccessPlan plan_access_copy(const Catalog& catalog, const NodeOptions& options, const Mirror& mirror,
                            const AccessValues& source, bool may_grant) {
  AccessPlanner planner{{catalog, options, mirror}};
  planner.plan_users(source.users);
  planner.plan_acls({source.acls.begin(), source.acls.end()}, may_grant);
  planner.plan_quotas({source.quotas.begin(), source.quotas.end()});
  const bool is_complete = planner.restrictions.steps.empty();
  return {std::move((is_complete ? planner.others : planner.restrictions).steps), is_complete,
          std::move(planner.notes)};
}

// The plan may come from an older catalog, in which a client's entry did not exist yet.
Validated validate_access_copy(const ValidationContext& context, const Catalog& master,
                               command::CopyAccess change) {
  const Mirror* const mirror = master.find_mirror(change.mirror);
  if (mirror == nullptr || !mirror->runs())
    return rejected(wire::ErrorCode::resource_not_found, "the mirror does not copy anything now");
  const AccessRules rules{master, context.options, *mirror};
  AccessValues& added = change.added;
  std::erase_if(added.acls, [&](const auth::Acl& acl) { return !rules.may_own(acl); });
  std::erase_if(added.quotas,
                [&](const auto& quota) { return !rules.quotas_problem(quota.first, quota.second).empty(); });
  std::erase_if(added.users, [&](const auto& user) { return !rules.user_problem(user).empty(); });
  const auto exceeds = [](std::size_t limit, std::size_t count, const auto& removed, const auto& entries,
                          const auto& is_new) {
    const auto more = static_cast<std::size_t>(std::ranges::count_if(entries, is_new));
    return more > removed.size() && count + more - removed.size() > limit;
  };
  if (exceeds(kAclsMax, master.acl_count(), change.removed.acls, added.acls,
              [&](const auth::Acl& acl) { return !rules.exists(acl); }))
    return too_many(kAclsMax, "ACLs");
  if (exceeds(kQuotasMax, master.quotas().size(), change.removed.quotas, added.quotas,
              [&](const auto& quota) { return !master.quotas().contains(quota.first); }))
    return too_many(kQuotasMax, "entities with quotas");
  if (exceeds(kUsersMax, master.users().size(), change.removed.users, added.users,
              [&](const User& user) { return master.find_user(user.name) == nullptr; }))
    return too_many(kUsersMax, "users");
  return change;
}

std::vector<std::byte> encode(const AccessValues& values) {
  return encode_fields(values);
}

std::optional<AccessValues> decode_access_values(ByteView bytes) {
  return decode_fields<AccessValues>(bytes);
}

}  // namespace esc::catalog
