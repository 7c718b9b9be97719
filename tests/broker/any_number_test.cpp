// Every API, asked for one thing and for ten thousand, with the longest names, of what exists and of what
// does not: it is answered, the answer names as many, and memory stays within its budget.
#include <map>
#include <set>
#include <string>

#include "wire/all_messages.h"
#include "world.h"

namespace esc::broker::test {
namespace {

constexpr std::size_t kNameBytes = 249;

std::string name_of(std::size_t number) {
  std::string name = std::to_string(number) + "-";
  return name + std::string(kNameBytes - name.size(), 'x');
}

// Fills a request: `count` items in each outermost array, one partition in each of these, the same names for
// everything that has one.
class Filler {
 public:
  Filler(Arena& arena, const std::vector<std::string>& names, std::int16_t version)
      : arena_(arena), names_(names), version_(version) {}

  template <class T>
  void operator()(const char* name, T& value, wire::Field field = {}) {
    if (field.present(version_)) fill(name, value);
  }
  template <class T>
  void operator()(std::uint32_t, const char*, T&, wire::Field) {}

 private:
  template <class T>
  void fill(std::string_view name, T& value) {
    if constexpr (std::is_same_v<T, bool>) {
      value = false;
    } else if constexpr (std::is_integral_v<T>) {
      static const std::map<std::string_view, int> kNumbers = {{"acks", -1},
                                                               {"timeout_ms", 30'000},
                                                               {"num_partitions", 1},
                                                               {"count", 2},
                                                               {"replication_factor", -1},
                                                               {"generation_id_or_member_epoch", -1},
                                                               {"offset", -1},
                                                               {"resource_type", 2},
                                                               {"session_timeout_ms", 10'000},
                                                               {"session_epoch", -1},
                                                               {"timestamp", -1},
                                                               {"rebalance_timeout_ms", 100},
                                                               {"partition_max_bytes", 1000},
                                                               {"max_bytes", 1 << 20},
                                                               {"node_id", -1},
                                                               {"response_partition_limit", 2'000},
                                                               {"leader_epoch", 0},
                                                               {"current_leader_epoch", -1}};
      const auto known = kNumbers.find(name);
      value = static_cast<T>(known == kNumbers.end() ? 0 : known->second);
    } else if constexpr (std::is_same_v<T, wire::String>) {
      value = names_[item_];
      if (name.starts_with("client_software")) value = "test";
      if (name == "member_id" || name == "protocol_type" || name == "protocol_name") value = "";
    } else if constexpr (std::is_same_v<T, wire::NullableString>) {
      if (name == "name" || name == "topic") value = names_[item_];
    } else if constexpr (requires {
                           value->size();
                           value->front();
                         }) {
      if (depth_ == 0 && name != "configuration_keys") fill(name, value.emplace());
    } else if constexpr (requires {
                           value.size();
                           value.front();
                         }) {
      if constexpr (!std::is_same_v<T, wire::Bytes>) fill_array(name, value);
    } else if constexpr (requires { T::describe(*this, value); }) {
      T::describe(*this, value);
    }
  }
  template <class T>
  void fill_array(std::string_view name, std::span<const T>& value) {
    const bool outermost = depth_ == 0;
    if (!outermost && !name.starts_with("partition")) return;
    const auto items = arena_.allocate<T>(outermost ? names_.size() : 1);
    ++depth_;
    for (std::size_t i = 0; i < items.size(); ++i) {
      if (outermost) item_ = i;
      fill(name, items[i]);
    }
    --depth_;
    if (outermost) item_ = 0;
    value = items;
  }

  Arena& arena_;
  const std::vector<std::string>& names_;
  std::int16_t version_;
  std::size_t item_ = 0;
  int depth_ = 0;
};

// How many items the longest outermost array of an answer has.
class Counter {
 public:
  template <class T>
  void operator()(const char*, const T& value, wire::Field = {}) {
    if constexpr (requires {
                    value.size();
                    value.front();
                  })
      items = std::max(items, value.size());
    else if constexpr (requires {
                         value->size();
                         value->front();
                       })
      items = std::max(items, value ? value->size() : 0);
  }
  template <class T>
  void operator()(std::uint32_t, const char*, const T&, wire::Field) {}
  std::size_t items = 0;
};

struct AnyNumber : testing::Test {
  AnyNumber() { world.lead(); }

  template <class Request, class Reply>
  void ask(const std::vector<std::string>& names) {
    const wire::ApiInfo& api = wire::api_info(Request::kApi);
    std::vector<std::byte> block(kMiB + names.size() * 512);
    Arena arena(block);
    Request request;
    Filler filler(arena, names, api.max);
    Request::describe(filler, request);
    world.ask(request, api.max);
    ASSERT_TRUE(world.turn_until([&] { return world.answered() || world.net.closed.contains(0); }, 3'000'000))
        << api.name << " is not answered";
    ASSERT_FALSE(world.net.closed.contains(0)) << api.name << " ends the connection";
    const auto answer = world.answer<Reply>(api.max);
    Counter counter;
    Reply::describe(counter, answer);
    // Answers of one error for all, or of what there is, or in parts.
    static const std::set<wire::ApiKey> kNotCounted = {wire::ApiKey::join_group,
                                                       wire::ApiKey::sync_group,
                                                       wire::ApiKey::heartbeat,
                                                       wire::ApiKey::api_versions,
                                                       wire::ApiKey::list_groups,
                                                       wire::ApiKey::init_producer_id,
                                                       wire::ApiKey::add_offsets_to_txn,
                                                       wire::ApiKey::end_txn,
                                                       wire::ApiKey::offset_delete,
                                                       wire::ApiKey::describe_cluster,
                                                       wire::ApiKey::describe_log_dirs,
                                                       wire::ApiKey::leave_group,
                                                       wire::ApiKey::consumer_group_heartbeat,
                                                       wire::ApiKey::describe_topic_partitions,
                                                       wire::ApiKey::sasl_handshake,
                                                       wire::ApiKey::sasl_authenticate,
                                                       wire::ApiKey::describe_acls,
                                                       wire::ApiKey::update_features,
                                                       wire::ApiKey::describe_client_quotas,
                                                       wire::ApiKey::list_partition_reassignments,
                                                       wire::ApiKey::list_config_resources};
    if (!kNotCounted.contains(api.key)) {
      EXPECT_GE(counter.items, names.size()) << api.name;
    }
    world.turn();
    EXPECT_EQ(world.broker->request_manager().request_pool().used(), 0u) << api.name;
    EXPECT_EQ(world.broker->request_manager().response_pool().used(), 0u) << api.name;
    world.requests.clear();
  }

  void ask_every_api(const std::vector<std::string>& names) {
    wire::test::for_each_message([&]<class Request>() {
      if constexpr (Request::kIsRequest) {
        wire::test::for_each_message([&]<class Reply>() {
          if constexpr (!Reply::kIsRequest && Reply::kApi == Request::kApi) ask<Request, Reply>(names);
        });
      }
    });
  }

  // With the memory that a node has unless told: the settings of 10,000 topics are an answer of 16 MB.
  World world{1, {}, BrokerOptions().response_pool_bytes};
};

TEST_F(AnyNumber, of_things_that_do_not_exist_until_they_are_created) {
  for (const std::size_t count : {1, 10, 100, 1'000}) {
    SCOPED_TRACE(count);
    std::vector<std::string> names;
    for (std::size_t i = 0; i < count; ++i) names.push_back(name_of(i));
    ask_every_api(names);  // creates them, and deletes them again
  }
}

TEST_F(AnyNumber, ten_thousand_topics_of_ten_partitions) {
  constexpr std::size_t kTopics = 10'000;
  std::vector<std::string> names;
  for (std::size_t i = 0; i < kTopics; ++i) {
    names.push_back(name_of(i));
    world.apply_topic(names.back(), {});
  }
  ask_every_api(names);
}

}  // namespace
}  // namespace esc::broker::test
