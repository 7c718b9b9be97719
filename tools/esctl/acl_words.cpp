#include "acl_words.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>
#include <utility>

#include "esc/base/quantity.h"
#include "esc/base/saved_text.h"
#include "esc/base/text.h"

namespace esc::esctl {

namespace {

using auth::Operation;
using auth::ResourceType;

constexpr std::uint32_t type_bit(ResourceType type) {
  return std::uint32_t{1} << std::to_underlying(type);
}
constexpr std::uint32_t kTopics = type_bit(ResourceType::topic);
constexpr std::uint32_t kGroups = type_bit(ResourceType::group);
constexpr std::uint32_t kTransactions = type_bit(ResourceType::transactional_id);
constexpr std::uint32_t kEveryType = ~std::uint32_t{0};

struct OperationWord {
  std::string_view name;
  std::uint32_t operations = 0;
  std::uint32_t types = kEveryType;  // of resources, for which it is meant
  std::uint32_t needed = 0;          // types that must be there
};

// Those of one operation come first. The last two are what Kafka's own tool gives a consumer and a producer;
// that they may describe what they read and write goes without saying.
constexpr std::array kOperationWords = {
    OperationWord{"read", bit(Operation::read)},
    OperationWord{"write", bit(Operation::write)},
    OperationWord{"create", bit(Operation::create)},
    OperationWord{"delete", bit(Operation::remove)},
    OperationWord{"alter", bit(Operation::alter)},
    OperationWord{"describe", bit(Operation::describe)},
    OperationWord{"describe-configs", bit(Operation::describe_configs)},
    OperationWord{"alter-configs", bit(Operation::alter_configs)},
    OperationWord{"cluster-action", bit(Operation::cluster_action)},
    OperationWord{"idempotent-write", bit(Operation::idempotent_write)},
    OperationWord{"create-tokens", bit(Operation::create_tokens)},
    OperationWord{"describe-tokens", bit(Operation::describe_tokens)},
    OperationWord{"two-phase-commit", bit(Operation::two_phase_commit)},
    OperationWord{"all", bit(Operation::all)},
    OperationWord{"consume", bit(Operation::read), kTopics | kGroups, kTopics | kGroups},
    OperationWord{"produce", bit(Operation::write) | bit(Operation::create), kTopics | kTransactions,
                  kTopics}};

// DescribeConfigs and DESCRIBE_CONFIGS, as Kafka writes them, are describe-configs.
std::string without_style(std::string_view word) {
  std::string plain = lower_case(word);
  std::erase_if(plain, [](char c) { return c == '-' || c == '_'; });
  return plain;
}

Result<OperationWord> operation_word(std::string_view typed_word) {
  std::array<std::string_view, kOperationWords.size()> names;
  std::ranges::transform(kOperationWords, names.begin(), &OperationWord::name);
  const std::string plain = without_style(typed_word);
  const auto* const found = std::ranges::find_if(
      kOperationWords, [&](const OperationWord& word) { return without_style(word.name) == plain; });
  if (found != kOperationWords.end()) return *found;
  const std::string near = did_you_mean(typed_word, names);
  return fail(Errc::invalid_argument,
              fmt::format("unknown ACL operation '{}': {}", shown(typed_word),
                          near.empty() ? fmt::format("valid operations are {}", fmt::join(names, ", "))
                                       : fmt::format("did you mean {}?", near)));
}

AclResource named_resource(ResourceType type, std::string_view text) {
  const bool is_prefix = text.size() > 1 && text.ends_with('*');
  if (is_prefix) text.remove_suffix(1);
  return {type, is_prefix ? auth::PatternType::prefixed : auth::PatternType::literal, typed(text)};
}

// Returns the operations that the word means for a resource of this type.
// Delete on the cluster covers every topic, so a command must name the cluster alone to get it.
std::uint32_t operations_for(const OperationWord& word, ResourceType type, bool is_only_resource) {
  if ((word.types & type_bit(type)) == 0) return 0;
  std::uint32_t valid = auth::operations_of(type) | bit(Operation::all);
  if (type == ResourceType::cluster && is_only_resource) valid |= bit(Operation::remove);
  return word.operations & valid;
}

Status check_needs(const OperationWord& word, const std::vector<AclResource>& resources) {
  std::uint32_t present = 0;
  for (const AclResource& resource : resources) present |= type_bit(resource.type);
  if ((word.needed & ~present) == 0) return {};
  const bool needs_group = (word.needed & kGroups) != 0;
  return fail(
      Errc::invalid_argument,
      fmt::format("{} needs {}", word.name,
                  needs_group ? "--topic and --group; use 'read' for a consumer without a consumer group"
                              : "--topic"));
}

std::unexpected<Error> reject_operation(std::string_view operations, ResourceType type) {
  return fail(Errc::invalid_argument,
              fmt::format("ACL operation '{}' does not apply to a {}", shown(operations), type_text(type)));
}

// Bits. Every word is for one of the resources at least, and every resource gets something.
Result<std::vector<std::uint32_t>> operations_of_each(const std::vector<AclResource>& resources,
                                                      const std::vector<std::string>& words) {
  std::vector<std::uint32_t> wanted(resources.size());
  for (const std::string& each : words) {
    const auto word = operation_word(each);
    if (!word) return std::unexpected(word.error());
    if (Status status = check_needs(*word, resources); !status) return std::unexpected(status.error());
    std::uint32_t found = 0;
    for (std::size_t i = 0; i < resources.size(); ++i) {
      const std::uint32_t operations = operations_for(*word, resources[i].type, resources.size() == 1);
      wanted[i] |= operations;
      found |= operations;
    }
    if (found == 0) return reject_operation(each, resources.front().type);
  }
  const auto left_out = std::ranges::find(wanted, 0U);
  if (left_out == wanted.end()) return wanted;
  return reject_operation(fmt::format("{}", fmt::join(words, ",")),
                          resources[static_cast<std::size_t>(left_out - wanted.begin())].type);
}

bool has_principal_type(std::string_view name) {
  return name.starts_with(auth::kPrincipalPrefix) || name.starts_with(auth::kGroupPrefix);
}

}  // namespace

std::vector<AclResource> resources_in(const AclWords& words) {
  std::vector<AclResource> resources;
  const auto add = [&](ResourceType type, const std::vector<std::string>& names) {
    for (const std::string& name : names) resources.push_back(named_resource(type, name));
  };
  add(ResourceType::topic, words.topics);
  add(ResourceType::group, words.groups);
  add(ResourceType::transactional_id, words.transactional_ids);
  if (words.cluster)
    resources.push_back({ResourceType::cluster, auth::PatternType::literal, std::string(auth::kClusterName)});
  return resources;
}

std::string principal_in(std::string_view name) {
  return std::string(has_principal_type(name) ? "" : auth::kPrincipalPrefix) + typed(name);
}

std::string principal_text(std::string_view principal) {
  if (!principal.starts_with(auth::kPrincipalPrefix)) return std::string(principal);
  const std::string_view name = principal.substr(auth::kPrincipalPrefix.size());
  return std::string(has_principal_type(name) ? principal : name);
}

Result<std::set<auth::Acl>> acls_in(const AclWords& words, auth::Permission permission) {
  const std::vector<AclResource> resources = resources_in(words);
  if (resources.empty())
    return fail(Errc::invalid_argument,
                "specify a resource with --topic, --group, --transactional-id or --cluster");
  const auto wanted = operations_of_each(resources, words.operations);
  if (!wanted) return std::unexpected(wanted.error());
  std::set<auth::Acl> rules;
  for (std::size_t i = 0; i < resources.size(); ++i) {
    for (std::uint32_t left = (*wanted)[i]; left != 0; left &= left - 1) {
      auth::Acl acl{.type = resources[i].type,
                    .pattern = resources[i].pattern,
                    .resource = resources[i].name,
                    .principal = principal_in(words.user),
                    .host = auth::canonical_host(words.host).value_or(words.host),
                    .operation = static_cast<Operation>(std::countr_zero(left)),
                    .permission = permission};
      if (Status status = auth::check_effective(acl); !status) return std::unexpected(status.error());
      rules.insert(std::move(acl));
    }
  }
  return rules;
}

std::string resource_text(const AclResource& resource) {
  return auth::resource_text(resource.type, resource.pattern, resource.name);
}

std::string operation_text(Operation operation) {
  const auto* const word =
      std::ranges::find(kOperationWords, auth::bit(operation), &OperationWord::operations);
  if (word != kOperationWords.end()) return std::string(word->name);
  return fmt::format("operation {}", std::to_underlying(operation));
}

}  // namespace esc::esctl
