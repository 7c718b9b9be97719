#include "../../src/http/fields.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace esc::http {
namespace {

Fields fields_of(const char* json) {
  return {*json::JsonView::parse(json), 422, "records[0]"};
}

std::string trouble_in(const Fields& fields) {
  const auto read = fields.check();
  return read ? "" : read.error().message;
}

TEST(Fields, take_numbers_and_text_for_each_other) {
  Fields fields = fields_of(R"({"a":"100","b":7,"c":true,"d":"false","e":null})");
  EXPECT_EQ(fields.number("a"), 100);
  EXPECT_EQ(fields.text("b"), "7");
  EXPECT_EQ(fields.truth("c"), true);
  EXPECT_EQ(fields.truth("d"), false);
  EXPECT_EQ(fields.number("e"), std::nullopt);
  EXPECT_EQ(fields.number("f"), std::nullopt);
  EXPECT_TRUE(fields.has("e"));
  EXPECT_EQ(trouble_in(fields), "");
}

TEST(Fields, of_a_body_are_refused_in_the_address) {
  Fields fields = fields_of(R"({"execute":true})");
  (void)fields.text("before");
  (void)fields.truth("execute");
  const std::map<std::string, std::string> of_a_proxy = {{"trace", "7"}};
  EXPECT_TRUE(fields.check(of_a_proxy));
  const std::map<std::string, std::string> misplaced = {{"before", "7d"}};
  const auto read = fields.check(misplaced);
  ASSERT_FALSE(read);
  EXPECT_EQ(read.error().message, "before must be in the JSON body, not in the query string");
}

TEST(Fields, refuse_what_is_no_number_by_its_name) {
  for (const char* json : {R"({"n":"16O"})", R"({"n":1.5})", R"({"n":[1]})", R"({"n":-1})", R"({"n":""})",
                           R"({"n":"1 "})", R"({"n":99999999999999999999})"}) {
    Fields fields = fields_of(json);
    EXPECT_EQ(fields.number("n"), std::nullopt) << json;
    EXPECT_TRUE(trouble_in(fields).starts_with("records[0].n must be an integer of at least 0, not "))
        << json;
  }
  Fields fields = fields_of(R"({"n":"fals"})");
  (void)fields.truth("n");
  EXPECT_EQ(trouble_in(fields), "records[0].n must be true or false, not fals (line 1, column 6)");
}

TEST(Fields, refuse_a_name_that_nobody_asked_for) {
  Fields fields = fields_of(R"({"key":"7","vaule":"Bob"})");
  (void)fields.any("key");
  (void)fields.needed_text("value");
  EXPECT_EQ(trouble_in(fields),
            "records[0].vaule is an unknown field: did you mean value? (line 1, column 12)");
  EXPECT_EQ(fields.check().error().status, 422u);
  Fields strange = fields_of(R"({"colour":null})");
  (void)strange.any("key");
  EXPECT_EQ(trouble_in(strange),
            "records[0].colour is an unknown field: the valid fields are key (line 1, column 2)");
}

TEST(Fields, tell_of_what_is_missing_and_of_what_is_no_object) {
  Fields fields = fields_of("{}");
  EXPECT_EQ(fields.needed_number("offset"), 0);
  EXPECT_EQ(trouble_in(fields), "records[0].offset is missing (line 1, column 1)");
  EXPECT_EQ(trouble_in(fields_of(R"("Bob")")),
            R"(records[0] must be a JSON object, not "Bob" (line 1, column 1))");
  Fields outer = fields_of(R"({"headers":{"a":"b"}})");
  EXPECT_TRUE(outer.list("headers").empty());
  EXPECT_EQ(trouble_in(outer), "records[0].headers must be an array (line 1, column 12)");
}

TEST(Fields, say_in_which_line_of_the_body_something_is_wrong) {
  const std::string body =
      "\n{\n  \"records\": [\n    {\"value\": 1},\n    {\"value\": 1, \"partition\": \"two\"}\n  ]\n}";
  const auto json = json::JsonView::parse(body);
  ASSERT_TRUE(json);
  Fields outer(*json, 422);
  const auto records = outer.list("records");
  ASSERT_EQ(records.size(), 2u);
  Fields record = outer.inner(records[1], "records[1]");
  (void)record.any("value");
  (void)record.number("partition", 0, 9);
  outer.take_error(record);
  EXPECT_EQ(trouble_in(outer),
            "records[1].partition must be an integer from 0 to 9, not two (line 5, column 31)");
  Fields later(records[1].alone(), 400, "", {.line = 7, .column = 3});
  later.reject_field("value", "is wrong", 40002);
  later.pass_over({"value", "partition"});
  EXPECT_EQ(trouble_in(later), "value is wrong (line 7, column 13)") << "of a body that came in parts";
  EXPECT_EQ(later.check().error().code, 40002);
}

TEST(Fields, of_an_address_let_strangers_pass_but_no_misspelt_name) {
  const auto trouble_with = [](const char* name) {
    const std::map<std::string, std::string> parameters{{name, "1"}};
    Fields query(parameters);
    (void)query.number("offset");
    (void)query.number("timeout");
    return trouble_in(query);
  };
  EXPECT_EQ(trouble_with("_"), "");
  EXPECT_EQ(trouble_with("api_key"), "");
  EXPECT_EQ(trouble_with("ofset"), "ofset is an unknown field: did you mean offset?");
}

}  // namespace
}  // namespace esc::http
