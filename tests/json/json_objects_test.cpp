#include "esc/json/json_objects.h"

#include <gtest/gtest.h>

#include <string>

namespace esc::json {
namespace {

TEST(JsonObjects, come_whole_however_the_text_is_cut) {
  const std::string text = R"( {"a": "}\\\"{", "b": [{}, [1]]}
{}{"c": {"d": null}} )";
  for (std::size_t at = 1; at < text.size(); ++at) {
    JsonObjects objects;
    std::string all;
    for (const auto part : {std::string_view(text).substr(0, at), std::string_view(text).substr(at)}) {
      objects.add(part);
      const std::string whole = objects.take();
      EXPECT_TRUE(whole.empty() || whole.ends_with('}')) << whole;
      all += whole;
    }
    EXPECT_EQ(all + " ", text) << at;
    EXPECT_FALSE(objects.broken());
    EXPECT_EQ(objects.take_rest(), " ");
  }
}

TEST(JsonObjects, what_can_be_no_object_ends_it) {
  JsonObjects objects;
  objects.add(R"({"a": 1} nonsense)");
  EXPECT_EQ(objects.take(), R"({"a": 1} nonsense)");
  EXPECT_TRUE(objects.broken());
}

}  // namespace
}  // namespace esc::json
