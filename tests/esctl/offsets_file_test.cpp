#include "offsets_file.h"

#include <gtest/gtest.h>

namespace esc::esctl {

TEST(OffsetsFile, reads_the_forms_that_tools_and_spreadsheets_write) {
  const PartitionOffsets expected = {{{"a", 0}, 15}, {{"b.c", 1}, 9007199254740993}};
  for (const char* text :
       {"a,0,15\nb.c,1,9007199254740993", "a 0 15\nb.c   1  9007199254740993\n\n",
        "\"g,1\",a,0,15\nother,a,0,99\n\"g,1\",b.c,1,9007199254740993\n",
        "\xef\xbb\xbfsep=;\r\nOffset;Topic;Partition;Note\r\n15;a;0;x\r\n;;;\r\n9007199254740993;b.c;1;\r\n",
        "# saved\r\"a\"\t 0\t15\ra\t0\t15\rb.c\t1\t9007199254740993\r"}) {
    const auto offsets = parse_offsets_file(text, "g,1");
    ASSERT_TRUE(offsets.has_value()) << text << offsets.error().message;
    EXPECT_EQ(*offsets, expected) << text;
  }
}

TEST(OffsetsFile, rejects_ambiguous_rows_with_their_line) {
  for (const std::string row :
       {"a,1,1,500", "a;1;1.500", "a,1,1.5E+09", "a,1,-1", "a,1", "a,0,2", "a,4294967296,1", ",1,1"}) {
    const auto offsets = parse_offsets_file("a,0,1\r\n\r\n" + row, "g");
    ASSERT_FALSE(offsets.has_value()) << row;
    EXPECT_TRUE(offsets.error().message.starts_with("line 3: ")) << offsets.error().message;
  }
  for (const char* text : {"", "other,a,0,1", "a,0,1,500"})
    EXPECT_FALSE(parse_offsets_file(text, "g").has_value()) << text;
}

}  // namespace esc::esctl
