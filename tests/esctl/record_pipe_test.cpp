// Tests LineReader and RecordOutput on a real pipe.
#include <gtest/gtest.h>
#include <unistd.h>

#include <array>
#include <utility>

#include "line_reader.h"
#include "record_output.h"

namespace esc::esctl {

namespace {

class RecordPipe : public testing::Test {
 protected:
  using Lines = std::vector<std::string>;

  void SetUp() override { ASSERT_EQ(::pipe(ends_.data()), 0); }
  void TearDown() override {
    for (const int end : ends_) ::close(end);
  }
  // Passes the input byte by byte, which splits every delimiter.
  Lines lines_of(std::string_view input, const std::optional<std::string>& delimiter) {
    LineReader reader(ends_[0], delimiter);
    Lines lines;
    for (std::size_t i = 0; i <= input.size(); ++i) {
      if (i < input.size()) {
        EXPECT_EQ(::write(ends_[1], &input[i], 1), 1);
      } else {
        ::close(std::exchange(ends_[1], -1));
      }
      EXPECT_TRUE(reader.read(0).has_value());
      while (const auto line = reader.next()) lines.emplace_back(*line);
    }
    EXPECT_TRUE(reader.ended());
    return lines;
  }

  std::array<int, 2> ends_{};
};

TEST_F(RecordPipe, text_loses_its_line_endings_and_byte_order_mark) {
  EXPECT_EQ(lines_of("\xef\xbb\xbfone\r\n\ntwo\rthree\nlast", std::nullopt),
            (Lines{"one", "", "two\rthree", "last"}));
}

TEST_F(RecordPipe, a_delimiter_preserves_all_other_bytes) {
  EXPECT_EQ(lines_of("\xff\xfe\r--->-->x\n-->", "-->"), (Lines{"\xff\xfe\r-", "", "x\n"}));
}

TEST_F(RecordPipe, an_offset_is_delivered_when_its_whole_record_has_been_read) {
  RecordOutput output(ends_[1]);
  const TopicPartition partition{"t", 0};
  for (const int offset : {1, 2, 3}) {
    output.buffer() += "abc\n";
    output.mark(partition, offset);
  }
  output.write_some();
  EXPECT_TRUE(output.take_delivered().empty());
  std::array<char, 11> taken{};
  ASSERT_EQ(::read(ends_[0], taken.data(), taken.size()), 11);
  ::close(std::exchange(ends_[0], -1));
  output.write_some();
  EXPECT_TRUE(output.closed() && output.status().has_value() && !output.drained());
  EXPECT_EQ(output.take_delivered(), (PartitionOffsets{{partition, 2}}));
  EXPECT_TRUE(output.take_delivered().empty());
}

}  // namespace

}  // namespace esc::esctl
