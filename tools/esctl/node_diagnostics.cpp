#include "node_diagnostics.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>
#include <utility>

#include "esc/base/wall_clock.h"
#include "esc/catalog/node_settings.h"
#include "esc/client/latency_json.h"
#include "esc/client/transactions.h"
#include "esc/wire/api/describe_configs.h"
#include "esc/wire/api/describe_log_dirs.h"
#include "esc/wire/api/describe_nodes.h"
#include "esc/wire/api/group_lag.h"
#include "esc/wire/api/list_groups.h"
#include "esc/wire/api/list_offsets.h"
#include "esc/wire/api/list_transactions.h"
#include "group_client.h"
#include "group_members.h"
#include "message_json.h"
#include "outcome.h"

namespace esc::esctl {

namespace {

namespace section = wire::status_section;

class DiagnosticsCollector {
 public:
  DiagnosticsCollector(NodeDiagnostics& node, Deadline deadline) : node_(node), deadline_(deadline) {}

  // Collects the most important files first, because a later request may use up the time.
  void run() {
    auto first = fetch_section(0);
    if (!is_connected()) return note("*", first);
    add_status(std::move(first));
    (void)add_response<wire::DescribeNodesResponse>("nodes.json", wire::DescribeNodesRequest{});
    // The response omits the values of secrets.
    add("settings.json", fetch_section(section::kSettings),
        [](const auto& status) { return message_json(status.settings); });
    add_document("server.log", section::kServerLog);
    add_document("metrics.txt", section::kMetrics);
    add_document("history.json", section::kHistory);
    add("clients.json", fetch_section(section::kClients),
        [](const auto& status) { return message_json(status.clients); });
    const auto topics = add_response<wire::MetadataResponse>("topics.json", wire::MetadataRequest{});
    (void)add_response<wire::DescribeLogDirsResponse>("partition-sizes.json", wire::DescribeLogDirsRequest{});
    const auto transactions =
        add_response<wire::ListTransactionsResponse>("transactions.json", wire::ListTransactionsRequest{});
    const auto groups = add_response<wire::ListGroupsResponse>("groups.json", wire::ListGroupsRequest{});
    if (topics && topics->message.controller_id < 0)
      node_.missing["the node has no quorum, and only a leader lists these entries"] = {
          "transactions.json", "groups.json", "start-offsets.json", "end-offsets.json"};
    add_details("open-transactions.json", transactions, &DiagnosticsCollector::open_transactions);
    add_details("topic-settings.json", topics, &DiagnosticsCollector::topic_settings);
    add_details("start-offsets.json", topics, &DiagnosticsCollector::offsets<wire::kEarliestTimestamp>);
    add_details("end-offsets.json", topics, &DiagnosticsCollector::offsets<wire::kLatestTimestamp>);
    add_details("group-lag.json", groups, &DiagnosticsCollector::group_lag);
    add_details("group-members.json", groups, &DiagnosticsCollector::group_members);
    add_slow_requests();  // this comes last, because a stalled disk blocks it
  }

 private:
  static constexpr std::size_t kTopicsPerRequest = 200;
  static constexpr std::size_t kRequestsInFlight = 32;
  static constexpr std::int8_t kTopicSource = 1;  // Kafka's number of this source of a setting

  // The items of a JSON array, and the first error that the node has reported for one of them.
  struct Items {
    std::vector<std::string> texts;
    wire::ErrorCode error = wire::ErrorCode::none;

    void add(std::string text, wire::ErrorCode code) {
      texts.push_back(std::move(text));
      if (error == wire::ErrorCode::none) error = code;
    }
  };

  template <class Item>
  static std::span<Item> take(std::span<Item>& rest, std::size_t count) {
    const auto part = rest.first(std::min(rest.size(), count));
    rest = rest.subspan(part.size());
    return part;
  }

  static Status status_of(wire::ErrorCode code) {
    if (code == wire::ErrorCode::none) return {};
    return std::unexpected(server_error("the node returned an error", code, ""));
  }

  template <class Value>
  void note(const char* file, const Result<Value>& result) {
    if (!result) node_.missing[result.error().message].emplace_back(file);
  }

  [[nodiscard]] bool is_connected() const { return client_ && client_->socket() != nullptr; }

  // Also reconnects, because a node closes the connection at a request that it cannot serve.
  Status connect() {
    if (Deadline::clock::now() >= deadline_)
      return fail(Errc::timeout, "no time was left for the request. To wait longer, use --timeout SECONDS");
    if (is_connected()) return {};
    client_ = connect_to(node_.address, deadline_);
    if (!client_) return std::unexpected(client_.error());
    return {};
  }

  template <class Response, class Request>
  Result<Reply<Response>> call(const Request& request) {
    if (const Status connected = connect(); !connected) return std::unexpected(connected.error());
    return client_->call<Response>(request);
  }

  template <class Response, class Format>
  void add(const char* file, const Result<Reply<Response>>& reply, const Format& format) {
    note(file, reply);
    if (!reply) return;
    std::string text = format(reply->message);
    if (!text.ends_with('\n')) text += '\n';
    node_.files[file] = std::move(text);
  }

  // Stores a response even if it has an error code, because it may hold a part of the data.
  template <class Response, class Request>
  Result<Reply<Response>> add_response(const char* file, const Request& request) {
    auto reply = call<Response>(request);
    add(file, reply, [](const Response& response) { return message_json(response); });
    if (reply) note(file, status_of(reply->message.error_code));
    return reply;
  }

  // Stores the details of the entries in `list`, as far as `describe` gets.
  template <class List>
  void add_details(const char* file, const Result<Reply<List>>& list,
                   Status (DiagnosticsCollector::*describe)(const List&, Items&)) {
    if (!list) return note(file, list);
    Items items{.texts = {}, .error = list->message.error_code};
    const Status described = (this->*describe)(list->message, items);
    note(file, described ? status_of(items.error) : described);
    if (described || !items.texts.empty())
      node_.files[file] = fmt::format("[\n  {}]\n", fmt::join(items.texts, ",\n  "));
  }

  Result<Reply<wire::NodeStatusResponse>> fetch_section(std::int32_t bit, const wire::SlowQuery& query = {}) {
    auto reply =
        call<wire::NodeStatusResponse>(wire::NodeStatusRequest{.sections = bit, .slow_query = query});
    if (!reply) return reply;
    const wire::NodeStatusResponse& status = reply->message;
    if (status.error_code == wire::ErrorCode::cluster_authorization_failed || status.denied_sections != 0)
      return fail(Errc::invalid_argument,
                  "permission denied. Authenticate as an administrator, or use --socket on the node");
    if (const Status served = status_of(status.error_code); !served) return std::unexpected(served.error());
    if (status.sections != bit) return fail(Errc::corruption, "the response does not include the section");
    return reply;
  }

  void add_status(Result<Reply<wire::NodeStatusResponse>> reply) {
    node_.status_ms = wall_ms();
    add("status.json", reply, [](const auto& status) { return message_json(status); });
    if (!reply) return;
    if (reply->message.node_id == node_.id) {
      node_.status = std::move(*reply);
    } else {
      node_.missing[fmt::format("the files describe node {}, which responded at {}", reply->message.node_id,
                                node_.address)] = {"*"};
    }
  }

  void add_document(const char* file, std::int32_t bit) {
    add(file, fetch_section(bit), [](const wire::NodeStatusResponse& status) {
      return std::string(status.documents.empty() ? "" : as_text(status.documents[0].content));
    });
  }

  void add_slow_requests() {
    constexpr WallMs kRangeMs = 86'400'000;
    const char* const file = "slow-requests.json";
    const wire::SlowQuery query{.from_ms = wall_ms() - kRangeMs, .timelines = 200};
    add(file, fetch_section(section::kSlowRequests, query), [&](const wire::NodeStatusResponse& status) {
      note(file, status_of(status.slow_error));
      const client::NodeReport response{.id = status.node_id, .status = &status};
      return json_text(client::merge_slow_requests(query, {&response, 1}), client::JsonLayout::indented);
    });
  }

  Status open_transactions(const wire::ListTransactionsResponse& list, Items& items) {
    std::vector<wire::String> open;
    for (const auto& each : list.transaction_states) {
      if (client::is_open_state(each.transaction_state)) open.push_back(each.transactional_id);
    }
    for (wire::Array<wire::String> rest = open; !rest.empty();) {
      const auto ids = take(rest, client::ids_for_one_request(rest).size());
      const auto reply = call<wire::DescribeTransactionsResponse>(
          wire::DescribeTransactionsRequest{.transactional_ids = ids});
      if (!reply) return std::unexpected(reply.error());
      for (const auto& each : reply->message.transaction_states)
        items.add(message_json(each, 1), each.error_code);
    }
    return {};
  }

  // Omits the defaults, which are the same for all topics.
  Status topic_settings(const wire::MetadataResponse& list, Items& items) {
    for (auto rest = list.topics; !rest.empty();) {
      std::vector<wire::DescribeConfigsRequest::Resource> topics;
      for (const auto& topic : take(rest, kTopicsPerRequest))
        topics.push_back(
            {.resource_type = catalog::kResourceTopic, .resource_name = topic.name.value_or("")});
      const auto reply =
          call<wire::DescribeConfigsResponse>(wire::DescribeConfigsRequest{.resources = topics});
      if (!reply) return std::unexpected(reply.error());
      for (const auto& result : reply->message.results) {
        MessageJsonFields settings{.depth = 1};
        for (const auto& config : result.configs) {
          if (config.config_source == kTopicSource) settings(config.name, config.value);
        }
        items.add(
            fmt::format(R"({{"name": {}, "error_code": {}, "settings": {{{}}}}})",
                        json_string(result.resource_name), message_json(result.error_code), settings.text),
            result.error_code);
      }
    }
    return {};
  }

  // Lists the offsets of the partitions that the node leads.
  template <std::int64_t Timestamp>
  Status offsets(const wire::MetadataResponse& list, Items& items) {
    for (auto rest = list.topics; !rest.empty();) {
      std::map<wire::String, std::vector<wire::ListOffsetsRequest::Partition>> led;
      for (const auto& topic : take(rest, kTopicsPerRequest)) {
        for (const auto& partition : topic.partitions) {
          if (partition.leader_id == node_.id)
            led[topic.name.value_or("")].push_back(
                {.partition_index = partition.partition_index, .timestamp = Timestamp});
        }
      }
      if (led.empty()) continue;
      std::vector<wire::ListOffsetsRequest::Topic> topics;
      for (const auto& [name, partitions] : led) topics.push_back({.name = name, .partitions = partitions});
      const auto reply = call<wire::ListOffsetsResponse>(wire::ListOffsetsRequest{.topics = topics});
      if (!reply) return std::unexpected(reply.error());
      const wire::ErrorCode code = first_partition_error(reply->message);
      for (const auto& topic : reply->message.topics) items.add(message_json(topic, 1), code);
    }
    return {};
  }

  Status group_lag(const wire::ListGroupsResponse& list, Items& items) {
    for (auto rest = list.groups; !rest.empty();) {
      if (Status connected = connect(); !connected) return connected;
      const auto groups = take(rest, kRequestsInFlight);
      // If a send fails, the receive fails too.
      for (const auto& group : groups)
        (void)client_->send(wire::GroupLagRequest{.group_id = unescape_client_name(group.group_id)});
      for (const auto& group : groups) {
        const auto reply = client_->receive<wire::GroupLagResponse>();
        if (!reply) return std::unexpected(reply.error());
        items.add(fmt::format(R"({{"group_id": {}, "lag": {}}})", json_string(group.group_id),
                              message_json(reply->message, 1)),
                  reply->message.error_code);
      }
    }
    return {};
  }

  Status group_members(const wire::ListGroupsResponse& list, Items& items) {
    for (const auto& listed : list.groups) {
      if (listed.group_state == "Empty") continue;
      if (Status connected = connect(); !connected) return connected;
      DescribedGroup group;
      const auto code = describe_at_coordinator(*client_, unescape_client_name(listed.group_id), group);
      if (!code) return std::unexpected(code.error());
      // The assignments of other protocols are application data.
      if (group.protocol_type != "consumer") {
        for (DescribedMember& member : group.members) member.assignment.clear();
      }
      Json json = Json::object();
      json.set("group_id", listed.group_id)
          .set("error_code", wire::to_string(*code))
          .set("protocol", group.protocol);
      items.add(json.set("members", members_json(group)).text(1), *code);
    }
    return {};
  }

  NodeDiagnostics& node_;
  Deadline deadline_;
  Result<Client> client_ = fail(Errc::closed, "not connected");
};

}  // namespace

NodeDiagnostics collect_diagnostics(std::int32_t id, const std::string& address, Deadline deadline) {
  NodeDiagnostics node{.id = id, .address = address};
  DiagnosticsCollector(node, deadline).run();
  return node;
}

}  // namespace esc::esctl
