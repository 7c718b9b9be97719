#include "status_sections.h"

#include <algorithm>
#include <deque>
#include <utility>

#include "../core/access.h"
#include "../core/every_core.h"
#include "../core/request_fields.h"
#include "../requests/clients.h"
#include "../requests/connection.h"
#include "../requests/respond.h"
#include "esc/broker/process_inspector.h"
#include "esc/catalog/replication_factor.h"
#include "shown_settings.h"

namespace esc::broker {
namespace {

namespace section = wire::status_section;

constexpr std::int32_t kRecorderSections = section::kSlowRequests | section::kLatencyBudgets;
constexpr std::int32_t kKnownSections =
    section::kSettings | section::kClients | section::kAbortMarkers | section::kDocuments | kRecorderSections;

// ACLs cannot filter the server log, which also has the audit log and the causes of failed authentications.
std::int32_t allowed_sections(CoreContext& context, const Request& request) {
  const Access access(context, request);
  const auto may = [&](auth::Operation operation) {
    return access.allows(operation, auth::ResourceType::cluster, auth::kClusterName);
  };
  const bool is_open = access.unlimited() && request.connection != nullptr &&
                       !context.options().rules_of(request.connection->listener()).requires_authentication;
  return section::kAbortMarkers | kRecorderSections |
         (may(auth::Operation::describe_configs) ? section::kSettings : 0) |
         (may(auth::Operation::alter) ? section::kClients : 0) |
         (request.client().administrator || is_open ? section::kDocuments : 0);
}

std::map<std::string, std::int64_t> count_abort_markers(CoreContext& context) {
  std::map<std::string, std::int64_t> counts;
  const bool only_led = std::ranges::any_of(context.cluster().catalog().placements(), [](const auto& entry) {
    return entry.second.moving() || !entry.second.nodes.empty();
  });
  for (const replica::RaftGroup* const group : context.local_groups()) {
    if (only_led && !group->leading()) continue;
    for (const replica::Partition* partition : group->partitions()) {
      const auto& aborted = partition->memory().transactions.aborted;
      if (aborted.empty() || partition->deleted()) continue;
      const auto first = std::ranges::lower_bound(aborted, partition->log_start_offset(), {},
                                                  &replica::AbortedTransaction::marker);
      if (first != aborted.end()) counts[partition->identity().topic] += aborted.end() - first;
    }
  }
  return counts;
}

struct DocumentCall : SideCall, RouterOwned {
  const ProcessInspector* inspector = nullptr;
  std::vector<std::int32_t> nodes;
  SharedSections sections;
  std::function<void(SharedSections)> then;
};

void write_documents(const DocumentCall& call) {
  if ((call.sections->collected & section::kLatencyBudgets) != 0)
    call.sections->budgets = call.inspector->budgets();
  for (const std::int32_t each : {section::kMetrics, section::kHistory, section::kServerLog}) {
    if ((call.sections->collected & each) != 0)
      call.sections->documents[each] = call.inspector->document(each, call.nodes);
  }
}

void finish_documents(const DocumentCall& call) {
  call.then(call.sections);
}

void render_documents(CoreContext& context, SharedSections sections,
                      std::function<void(SharedSections)> done) {
  if ((sections->collected & (section::kDocuments | section::kLatencyBudgets)) == 0)
    return done(std::move(sections));
  auto call = std::make_unique<DocumentCall>();
  call->inspector = context.options().inspector;
  for (const NodeView& node : context.cluster().nodes()) call->nodes.push_back(to_wire(node.record.node));
  call->sections = std::move(sections);
  call->then = std::move(done);
  context.router().call_side_thread<&write_documents, &finish_documents>(std::move(call));
}

void collect_clients_and_documents(CoreContext& context, const std::shared_ptr<StatusSections>& sections,
                                   const std::function<void(SharedSections)>& done) {
  if ((sections->collected & section::kClients) == 0) return render_documents(context, sections, done);
  collect_clients(context.router(), &Clients::connected, [&context, sections, done](ClientHistory all) {
    sections->clients = std::move(all);
    render_documents(context, sections, done);
  });
}

void collect_from_cores(CoreContext& context, const SharedSections& sections,
                        std::function<void(SharedSections)> done) {
  if ((sections->collected & section::kAbortMarkers) == 0)
    return collect_clients_and_documents(context, sections, done);
  ask_every_core(context.router(), &count_abort_markers,
                 [&context, sections, done = std::move(done)](const auto& cores) {
                   for (const auto& core : cores) {
                     for (const auto& [topic, count] : core.answer) sections->abort_markers[topic] += count;
                   }
                   collect_clients_and_documents(context, sections, done);
                 });
}

std::vector<wire::LatencyBudget> list_budgets(const std::vector<flight::BudgetUse>& budgets,
                                              const Access& access) {
  std::vector<wire::LatencyBudget> listed;
  for (const flight::BudgetUse& use : budgets) {
    if (!use.topic.empty() && !access.allows(auth::Operation::describe, auth::ResourceType::topic, use.topic))
      continue;
    listed.push_back({.topic = use.topic,
                      .budget_us = use.limit / kMicrosecond,
                      .hour_requests = static_cast<std::int64_t>(use.hour.requests),
                      .hour_over = static_cast<std::int64_t>(use.hour.over),
                      .day_requests = static_cast<std::int64_t>(use.day.requests),
                      .day_over = static_cast<std::int64_t>(use.day.over)});
  }
  return listed;
}

std::vector<wire::NodeStatusResponse::Setting> list_settings(const std::vector<Setting>& settings) {
  std::vector<wire::NodeStatusResponse::Setting> listed;
  for (const Setting& setting : settings) {
    listed.push_back({.name = setting.key,
                      .source = std::to_underlying(setting.layers.front().source),
                      .read_only = setting.read_only,
                      .documentation = setting.documentation});
    if (setting.secret) continue;
    const Setting::Layer& last = setting.layers.back();
    listed.back().value = std::string_view(setting.layers.front().value);
    listed.back().default_value =
        last.source == settings::Source::built_in ? std::string_view(last.value) : "";
  }
  return listed;
}

// The result points into `raft_groups`.
std::vector<wire::NodeStatusResponse::TopicPlacement> list_placements(
    const catalog::Catalog& catalog, const std::set<std::string>& names, const Access& access,
    std::deque<std::vector<std::int32_t>>& raft_groups) {
  std::vector<wire::NodeStatusResponse::TopicPlacement> listed;
  for (const std::string& name : names) {
    const catalog::Topic* const topic = catalog.find(name);
    if (topic == nullptr || !access.allows(auth::Operation::describe, auth::ResourceType::topic, name))
      continue;
    std::vector<std::int32_t>& ids = raft_groups.emplace_back();
    for (const catalog::PartitionAssignment& partition : topic->partitions)
      ids.push_back(static_cast<std::int32_t>(partition.group.value()));
    listed.push_back({name, static_cast<std::int32_t>(catalog::own_factor(topic->overrides)), ids});
  }
  return listed;
}

}  // namespace

void collect_sections(Broker& broker, Request& request, const SharedSections& sections,
                      std::function<void(SharedSections)> done) {
  CoreContext& context = broker.context();
  sections->requested &= kKnownSections;
  if (context.options().inspector == nullptr)
    sections->requested &= ~(section::kDocuments | kRecorderSections);
  if (sections->requested == 0) return done(sections);
  sections->collected = sections->requested & allowed_sections(context, request);
  if ((sections->collected & section::kSlowRequests) == 0 || !sections->slow.admit(context, request))
    return collect_from_cores(context, sections, std::move(done));
  broker.request_manager().release_frame(request);  // the wait may be long
  sections->slow.collect(
      context, [&context, sections, done = std::move(done)] { collect_from_cores(context, sections, done); });
}

void respond_with_sections(Broker& broker, Request& request, wire::NodeStatusResponse response,
                           StatusSections& sections) {
  CoreContext& context = broker.context();
  response.sections = sections.collected & allowed_sections(context, request);
  response.denied_sections = sections.requested & ~response.sections;
  const auto has = [&](std::int32_t bit) { return (response.sections & bit) != 0; };

  const std::vector<Setting> settings =
      has(section::kSettings) ? settings_of_node(context, true) : std::vector<Setting>();
  const auto listed_settings = list_settings(settings);
  response.settings = listed_settings;

  const auto clients = sections.clients.listed(context.env().clock.now());
  if (has(section::kClients)) {
    response.clients = clients;
    response.clients_dropped = static_cast<std::int64_t>(sections.clients.dropped());
  }

  const Access access(context, request);
  std::vector<wire::NodeStatusResponse::AbortMarkers> markers;
  for (const auto& [topic, count] : sections.abort_markers) {
    if (access.allows(auth::Operation::describe, auth::ResourceType::topic, topic))
      markers.push_back({topic, count});
  }
  response.abort_markers = markers;

  std::deque<std::vector<std::int32_t>> raft_groups;
  const auto placements =
      list_placements(context.cluster().catalog(), sections.placed_topics, access, raft_groups);
  response.topic_placements = placements;

  std::vector<wire::NodeStatusResponse::Document> documents;
  for (const auto& [bit, text] : sections.documents) {
    if (has(bit)) documents.push_back({bit, as_bytes(text)});
  }
  response.documents = documents;

  const auto budgets = list_budgets(sections.budgets, access);
  response.latency_budgets = budgets;
  if (has(section::kSlowRequests)) sections.slow.describe(context, request, response);
  broker.request_manager().respond(request, response);
}

}  // namespace esc::broker
