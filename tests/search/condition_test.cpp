// What people type to find events.
#include "esc/search/condition.h"

#include <gtest/gtest.h>

#include <string>

#include "esc/json/json_cursor.h"
#include "esc/json/json_path.h"

namespace esc::search {
namespace {

constexpr WallMs kConditionNow = 1'770'000'000'000;

async_client::RecordView paid_order() {
  async_client::RecordView event{.partition = 3, .offset = 6140, .timestamp = kConditionNow - 5'000};
  event.key = "7";
  event.value =
      R"({"status": "PAID", "total": 150.5, "id": 9007199254740993, "zip": "01234", "count": "12",
          "customer": {"city": "Bern", "order id": 1, "b.c": true}, "gone": null,
          "items": [{"sku": "A-1"}, {"sku": "B \"2\""}], "tags": ["new", "big"]})";
  event.headers = {{"trace.id", "abc"}, {"empty", std::nullopt}};
  return event;
}

bool holds(std::string_view text, const async_client::RecordView& event = paid_order()) {
  const auto condition = Condition::parse(text, kConditionNow);
  EXPECT_TRUE(condition) << text << ": " << (condition ? "" : condition.error());
  DecodedRecord record(event);
  return condition && condition->holds(record);
}

TEST(Condition, asks_what_has_become_of_a_transaction) {
  async_client::RecordView event = paid_order();
  EXPECT_TRUE(holds("@transaction = null and @transaction != aborted", event));
  event.fate = async_client::TransactionOutcome::aborted;
  EXPECT_TRUE(holds("@transaction = aborted and @transaction != null", event));
  EXPECT_FALSE(holds("@transaction = undecided", event));
  for (const char* text : {"@transaction = open", "@transaction > aborted", "@transaction = \"\""})
    EXPECT_FALSE(Condition::parse(text, kConditionNow)) << text;
}

TEST(Condition, compares_fields_of_the_value) {
  for (const char* text :
       {"status = PAID", "status=PAID and total > 100", "status = \"PAID\" AND total <= 150.5",
        "total >= 150.5", "total != 3", "customer.city = Bern", R"(customer."order id" = 1)",
        R"(customer."b.c" = true)", "items.sku = A-1", R"(items.sku = 'B "2"')", "tags = big",
        "status contains AI", "count > 9"})
    EXPECT_TRUE(holds(text)) << text;
  for (const char* text : {"status = paid", "status = PAID and total > 1000", "status.x = 1", "total < 150.5",
                           "items.sku = A", "tags = ne", "status > 5", "count > 100"})
    EXPECT_FALSE(holds(text)) << text;
}

TEST(Condition, takes_a_value_that_was_copied_from_an_event) {
  EXPECT_TRUE(holds("id = 9007199254740993"));
  EXPECT_FALSE(holds("id = 9007199254740992")) << "no digit is lost";
  EXPECT_TRUE(holds(R"(zip = "01234")"));
  EXPECT_FALSE(holds(R"(zip = "1234")")) << "text in quotes is no number";
}

TEST(Condition, knows_what_is_missing) {
  for (const char* text :
       {"gone = null", "nowhere = null", "status != null", "nowhere != 5", "not nowhere = 5"})
    EXPECT_TRUE(holds(text)) << text;
  for (const char* text : {"status = null", "gone != null", "nowhere = 5", "nowhere < 5"})
    EXPECT_FALSE(holds(text)) << text;
}

TEST(Condition, is_put_together_with_and_or_not_and_parentheses) {
  EXPECT_TRUE(holds("status = OPEN and total > 1 or count = 12"));
  EXPECT_FALSE(holds("status = OPEN and (total > 1 or count = 12)"));
  EXPECT_TRUE(holds("not (status = OPEN or total > 1000)"));
  EXPECT_TRUE(holds("not status = OPEN not total > 1000")) << "parts in a row belong together";
}

TEST(Condition, finds_text_anywhere) {
  for (const char* text : {"PAID", "\"city\\\": \\\"Bern\"", "abc", "PAID Bern", "\"and\" or PAID"})
    EXPECT_TRUE(holds(text)) << text;
  for (const char* text : {"nobody's", "PAID Basel", "trace.id"}) EXPECT_FALSE(holds(text)) << text;
}

TEST(Condition, asks_about_the_event_itself) {
  for (const char* text :
       {"@key = 7", "@partition = 3", "@offset >= 6140", "@time > 10s", "@time < 1s",
        "@time > \"2026-02-01T00:00:00Z\"", "@size < 1kB", "@size > 20", "@header.trace.id = abc",
        "@value contains Bern", "@value.status = PAID", "@header.empty = null"})
    EXPECT_TRUE(holds(text)) << text;
  async_client::RecordView tombstone{.key = R"({"id": 5})"};
  EXPECT_TRUE(holds("@value = null and @key.id = 5", tombstone));
  EXPECT_FALSE(holds("status = PAID", tombstone));
}

TEST(Condition, finds_nothing_in_what_is_no_json) {
  for (const char* value :
       {"", "PAID", "{\"status", "{\"status\": ", "{\"a\": [[[", "[", "{]", "\"", "{\"a\" 1}"}) {
    async_client::RecordView event;
    event.value = value;
    EXPECT_FALSE(holds("status = PAID", event)) << value;
  }
  async_client::RecordView deep;
  const std::string value(1'000'000, '[');
  deep.value = value;
  EXPECT_FALSE(holds("status = PAID", deep));
}

TEST(Condition, says_what_cannot_be_read_and_where) {
  const std::pair<const char*, const char*> wrong[] = {
      {"", "the filter is empty (at character 1)"},
      {"total >", "expected a value after > (at character 7)"},
      {"> 5", "expected a field name before the operator (at character 1)"},
      {"total => 5", "unknown operator: use = != < <= > >= or contains (at character 7)"},
      {"(a = 1", "missing closing parenthesis (at character 1)"},
      {"a = 1)", "unmatched closing parenthesis (at character 6)"},
      {"a = \"x", "missing closing quotation mark (at character 5)"},
      {"a..b = 1", "invalid field name: write a path such as a.b, a[0] or a.\"b c\" (at character 1)"},
      {"@colour = red",
       "invalid field name: use @key, @value, @header.NAME, @partition, @offset, @time, @size or "
       "@transaction, or put the name in quotes (at character 1)"},
      {"@offset = new", "this field can only be compared with a number, a time or a size (at character 11)"},
      {"a = 1 and", "expected a condition (at character 10)"}};
  for (const auto& [text, why] : wrong) {
    const auto condition = Condition::parse(text, kConditionNow);
    ASSERT_FALSE(condition) << text;
    EXPECT_EQ(condition.error(), why) << text;
  }
  EXPECT_FALSE(Condition::parse(std::string(100, '('), kConditionNow));
  EXPECT_FALSE(Condition::parse(std::string(5000, 'a'), kConditionNow));
}

TEST(JsonPath, leads_to_the_first_value) {
  const std::string_view json = R"( {"a" : {"b" : [null, {"c": "x\n"}, {"c": 2}]}, "é\"": [1, 2]} )";
  EXPECT_EQ(json::value_at(json, *json::json_path("a.b.c")), R"("x\n")");
  EXPECT_EQ(json::value_at(json, {.steps = {"é\""}}), "[1, 2]");
  EXPECT_EQ(json::value_at(json, {.steps = {"b"}}), std::nullopt);
  EXPECT_EQ(json::plain_value(R"("x\n")"), "x\n");
  const std::string deep = R"({"deep": )" + std::string(100, '[') + std::string(100, ']') + R"(, "a": 1})";
  EXPECT_EQ(json::value_at(deep, {.steps = {"a"}}), "1");
}

}  // namespace
}  // namespace esc::search
