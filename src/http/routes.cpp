#include "routes.h"

#include <fmt/format.h>

#include <algorithm>

#include "auth/guard.h"
#include "esc/base/text.h"
#include "handlers.h"

namespace esc::http {

namespace {

using enum Effect;

constexpr std::string_view kFormType = "application/x-www-form-urlencoded";
constexpr std::size_t kFormBytesMax = 64 * 1024;  // a stream holds its parameters until it ends

// clang-format off
constexpr Route kRoutes[] = {
    {"GET",    "/",                                                                        none,    console_file},
    {"GET",    "/assets/*",                                                                none,    console_file},

    {"GET",    "/metrics",                                                                 watches, metrics_page},
    {"GET",    "/api/session",                                                             none,    api_session},
    {"POST",   "/api/session",                                                             enters,  api_log_in},
    {"DELETE", "/api/session",                                                             enters,  api_log_out},
    {"POST",   "/api/session/sso/*/begin",                                                 enters,  api_begin_sso},
    {"POST",   "/api/session/sso/*/finish",                                                enters,  api_finish_sso},
    {"GET",    "/login/*",                                                                 none,    sso_redirect},
    {"GET",    "/api/proxy",                                                               none,    api_proxy},
    {"GET",    "/api/users",                                                               reads,   api_users},
    {"PATCH",  "/api/users/*",                                                             changes, api_change_user},
    {"DELETE", "/api/users/*",                                                             changes, api_delete_user},
    {"GET",    "/api/refusals",                                                            reads,   api_denials},
    {"GET",    "/api/quotas",                                                              reads,   api_quotas},
    {"PUT",    "/api/quotas",                                                              changes, api_replace_quotas},

    {"GET",    "/api/state",                                                               reads,   api_state},
    {"GET",    "/api/nodes/*",                                                             reads,   api_node},
    {"GET",    "/api/transactions",                                                        reads,   api_transactions},
    {"POST",   "/api/transactions/abort",                                                  changes, api_abort_transaction},
    {"GET",    "/api/topic-settings",                                                      reads,   api_new_topic_settings},
    {"GET",    "/api/topics",                                                              reads,   api_topics},
    {"GET",    "/api/topics/*",                                                            reads,   api_topic},
    {"GET",    "/api/topics/*/settings",                                                   reads,   api_topic_settings},
    {"GET",    "/api/attention",                                                           reads,   api_attention},
    {"GET",    "/api/history",                                                             reads,   api_history},
    {"GET",    "/api/slow-requests",                                                       reads,   api_slow_requests},
    {"GET",    "/api/latency-budgets",                                                     reads,   api_latency_budgets},
    {"GET",    "/api/mirrors",                                                             reads,   api_mirrors},
    {"GET",    "/api/mirrors/*",                                                           reads,   api_mirror},
    {"GET",    "/api/topics/*/events",                                                     reads,   api_topic_events},
    {"POST",   "/api/topics/*/events",                                                     reads,   api_topic_events},
    {"GET",    "/api/topics/*/transactions",                                               reads,   api_topic_transactions},
    {"POST",   "/api/topics/*/empty",                                                      changes, api_empty_topic},
    {"POST",   "/api/topics/*/copy",                                                       changes, api_copy_topic},
    {"GET",    "/api/groups",                                                              reads,   api_groups},
    {"GET",    "/api/groups/*",                                                            reads,   api_group},
    {"PATCH",  "/api/groups/*",                                                            changes, api_mute_group},
    {"DELETE", "/api/groups/*",                                                            changes, api_delete_group},
    {"POST",   "/api/groups/*/reset",                                                      changes, api_reset_group},
    {"DELETE", "/api/groups/*/offsets/*",                                                  changes, api_delete_offsets},
    {"GET",    "/stream/state",                                                            reads,   nullptr, stream_state},
    {"GET",    "/stream/records",                                                          reads,   nullptr, stream_records},
    {"POST",   "/stream/records",                                                          reads,   nullptr, stream_records},
    {"GET",    "/stream/search",                                                           reads,   nullptr, stream_search},
    {"POST",   "/stream/search",                                                           reads,   nullptr, stream_search},

    {"GET",    "/v3/clusters",                                                             reads,   v3_clusters},
    {"GET",    "/v3/clusters/*",                                                           reads,   v3_cluster},
    {"GET",    "/v3/clusters/*/acls",                                                      reads,   v3_acls},
    {"POST",   "/v3/clusters/*/acls",                                                      changes, v3_create_acl},
    {"POST",   "/v3/clusters/*/acls:batch",                                                changes, v3_create_acls},
    {"DELETE", "/v3/clusters/*/acls",                                                      changes, v3_delete_acls},
    {"GET",    "/v3/clusters/*/brokers",                                                   reads,   v3_brokers},
    {"GET",    "/v3/clusters/*/brokers/*",                                                 reads,   v3_broker},
    {"GET",    "/v3/clusters/*/brokers/*/partition-replicas",                              reads,   v3_broker_replicas},
    {"GET",    "/v3/clusters/*/topics",                                                    reads,   v3_topics},
    {"POST",   "/v3/clusters/*/topics",                                                    changes, v3_create_topic},
    {"GET",    "/v3/clusters/*/topics/*",                                                  reads,   v3_topic},
    {"PATCH",  "/v3/clusters/*/topics/*",                                                  changes, v3_change_topic},
    {"DELETE", "/v3/clusters/*/topics/*",                                                  changes, v3_delete_topic},
    {"GET",    "/v3/clusters/*/topics/-/partitions/-/reassignment",                        reads,   v3_reassignments},
    {"GET",    "/v3/clusters/*/topics/*/partitions/-/reassignment",                        reads,   v3_topic_reassignments},
    {"GET",    "/v3/clusters/*/topics/*/partitions",                                       reads,   v3_partitions},
    {"GET",    "/v3/clusters/*/topics/*/partitions/*",                                     reads,   v3_partition},
    {"GET",    "/v3/clusters/*/topics/*/partitions/*/offset",                              reads,   v3_partition_offsets},
    {"GET",    "/v3/clusters/*/topics/*/partitions/*/reassignment",                        reads,   v3_reassignment},
    {"GET",    "/v3/clusters/*/topics/*/partitions/*/replicas",                            reads,   v3_replicas},
    {"GET",    "/v3/clusters/*/topics/*/partitions/*/replicas/*",                          reads,   v3_replica},
    {"GET",    "/v3/clusters/*/topics/-/configs",                                          reads,   v3_all_topic_configs},
    {"GET",    "/v3/clusters/*/topics/*/configs",                                          reads,   v3_configs},
    {"POST",   "/v3/clusters/*/topics/*/configs:alter",                                    changes, v3_alter_configs},
    {"GET",    "/v3/clusters/*/topics/*/configs/*",                                        reads,   v3_config},
    {"PUT",    "/v3/clusters/*/topics/*/configs/*",                                        changes, v3_set_config},
    {"DELETE", "/v3/clusters/*/topics/*/configs/*",                                        changes, v3_reset_config},
    {"GET",    "/v3/clusters/*/brokers/-/configs",                                         reads,   v3_all_broker_configs},
    {"GET",    "/v3/clusters/*/brokers/*/configs",                                         reads,   v3_configs},
    {"POST",   "/v3/clusters/*/brokers/*/configs:alter",                                   changes, v3_alter_configs},
    {"GET",    "/v3/clusters/*/brokers/*/configs/*",                                       reads,   v3_config},
    {"PUT",    "/v3/clusters/*/brokers/*/configs/*",                                       changes, v3_set_config},
    {"DELETE", "/v3/clusters/*/brokers/*/configs/*",                                       changes, v3_reset_config},
    {"GET",    "/v3/clusters/*/broker-configs",                                            reads,   v3_configs},
    {"POST",   "/v3/clusters/*/broker-configs:alter",                                      changes, v3_alter_configs},
    {"GET",    "/v3/clusters/*/broker-configs/*",                                          reads,   v3_config},
    {"PUT",    "/v3/clusters/*/broker-configs/*",                                          changes, v3_set_config},
    {"DELETE", "/v3/clusters/*/broker-configs/*",                                          changes, v3_reset_config},
    {"POST",   "/v3/clusters/*/topics/*/records",                                          changes, v3_produce, v3_produce_stream},
    {"POST",   "/v3/clusters/*/topics/*/records:batch",                                    changes, v3_produce_batch},
    {"GET",    "/v3/clusters/*/consumer-groups",                                           reads,   v3_groups},
    {"GET",    "/v3/clusters/*/consumer-groups/*",                                         reads,   v3_group},
    {"GET",    "/v3/clusters/*/consumer-groups/*/consumers",                               reads,   v3_consumers},
    {"GET",    "/v3/clusters/*/consumer-groups/*/consumers/*",                             reads,   v3_consumer},
    {"GET",    "/v3/clusters/*/consumer-groups/*/consumers/*/assignments",                 reads,   v3_assignments},
    {"GET",    "/v3/clusters/*/consumer-groups/*/consumers/*/assignments/*/partitions/*",  reads,   v3_assignment},
    {"GET",    "/v3/clusters/*/consumer-groups/*/lag-summary",                             reads,   v3_lag_summary},
    {"GET",    "/v3/clusters/*/consumer-groups/*/lags",                                    reads,   v3_lags},
    {"GET",    "/v3/clusters/*/consumer-groups/*/lags/*/partitions/*",                     reads,   v3_lag},

    {"GET",    "/brokers",                                                                 reads,   v2_brokers},
    {"GET",    "/topics",                                                                  reads,   v2_topics},
    {"GET",    "/topics/*",                                                                reads,   v2_topic},
    {"POST",   "/topics/*",                                                                changes, v2_produce},
    {"GET",    "/topics/*/partitions",                                                     reads,   v2_partitions},
    {"GET",    "/topics/*/partitions/*",                                                   reads,   v2_partition},
    {"POST",   "/topics/*/partitions/*",                                                   changes, v2_produce},
    {"GET",    "/topics/*/partitions/*/offsets",                                           reads,   v2_offsets},
    {"GET",    "/topics/*/partitions/*/records",                                           reads,   v2_read},
    {"POST",   "/consumers/*",                                                             changes, v2_create_consumer},
    {"DELETE", "/consumers/*/instances/*",                                                 changes, v2_delete_consumer},
    {"GET",    "/consumers/*/instances/*/subscription",                                    changes, v2_subscription},
    {"POST",   "/consumers/*/instances/*/subscription",                                    changes, v2_subscribe},
    {"DELETE", "/consumers/*/instances/*/subscription",                                    changes, v2_unsubscribe},
    {"GET",    "/consumers/*/instances/*/assignments",                                     changes, v2_assignment},
    {"POST",   "/consumers/*/instances/*/assignments",                                     changes, v2_assign},
    {"POST",   "/consumers/*/instances/*/positions",                                       changes, v2_seek},
    {"POST",   "/consumers/*/instances/*/positions/beginning",                             changes, v2_seek_first},
    {"POST",   "/consumers/*/instances/*/positions/end",                                   changes, v2_seek_end},
    {"GET",    "/consumers/*/instances/*/records",                                         changes, nullptr, v2_consume},
    {"GET",    "/consumers/*/instances/*/offsets",                                         changes, v2_committed},
    {"POST",   "/consumers/*/instances/*/offsets",                                         changes, v2_commit},
};
// clang-format on

std::string_view take_part(std::string_view& path) {
  path.remove_prefix(1);  // the slash
  const std::string_view part = path.substr(0, path.find('/'));
  path.remove_prefix(part.size());
  return part;
}

// Returns the path segments that match each '*', or nullopt if the path does not match the pattern.
std::optional<std::vector<std::string>> match(std::string_view pattern, std::string_view path) {
  std::vector<std::string> parts;
  while (!pattern.empty() && !path.empty()) {
    const std::string_view wanted = take_part(pattern);
    const std::string_view part = take_part(path);
    if (wanted != "*") {
      if (wanted != part) return std::nullopt;
      continue;
    }
    auto plain = percent_decoded(part);
    if (!plain || plain->empty()) return std::nullopt;
    parts.push_back(std::move(*plain));
  }
  if (!pattern.empty() || !path.empty()) return std::nullopt;
  return parts;
}

// Parses URL-encoded form data such as "a=1&b=two+words".
std::map<std::string, std::string> form_in(std::string_view rest) {
  std::map<std::string, std::string> query;
  while (!rest.empty()) {
    std::string pair(rest.substr(0, rest.find('&')));
    rest.remove_prefix(std::min(pair.size() + 1, rest.size()));
    std::ranges::replace(pair, '+', ' ');
    const std::size_t equals = std::min(pair.find('='), pair.size());
    const auto name = percent_decoded(std::string_view(pair).substr(0, equals));
    const auto value = percent_decoded(std::string_view(pair).substr(std::min(equals + 1, pair.size())));
    if (name && value) query[*name] = *value;
  }
  return query;
}

}  // namespace

std::span<const Route> routes() {
  return kRoutes;
}

Found find_route(std::string_view method, std::string_view path) {
  Found found;
  if (!path.starts_with('/')) return found;
  // Published examples for these APIs use a trailing slash in some URLs.
  if (path.size() > 2 && path.ends_with('/') && !path.ends_with("//")) path.remove_suffix(1);
  for (const Route& route : kRoutes) {
    auto parts = match(route.path, path);
    if (!parts) continue;
    found.path_known = true;
    if (route.method != method && !(method == "HEAD" && route.method == "GET" && route.stream == nullptr))
      continue;
    return {.route = &route, .path_known = true, .parts = std::move(*parts)};
  }
  return found;
}

std::map<std::string, std::string> query_of(std::string_view target) {
  const std::size_t mark = std::min(target.find('?'), target.size());
  const std::string_view query = target.substr(std::min(mark + 1, target.size()));
  return form_in(query.substr(0, query.find('#')));
}

Outcome<std::map<std::string, std::string>> parameters_of(const ops::HttpRequest& request, Effect effect) {
  std::map<std::string, std::string> query = query_of(request.target);
  if (effect != Effect::reads || request.method != "POST") return query;
  const std::string_view kind = request.field("Content-Type");
  if (!equals_ignoring_case(kind.substr(0, kFormType.size()), kFormType))
    return reject(415,
                  fmt::format("the body must have the type {} and contain the query parameters", kFormType));
  if (request.body.size() > kFormBytesMax)
    return reject(413, fmt::format("the parameters must not exceed {} bytes", kFormBytesMax));
  std::map<std::string, std::string> form = form_in(request.body);
  form.merge(query);
  return form;
}

}  // namespace esc::http
