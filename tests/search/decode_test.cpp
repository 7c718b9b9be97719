// Format detection, its limits, and the rule that a search finds the displayed text.
#include "esc/search/decode.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "esc/base/text.h"
#include "esc/search/records.h"
#include "esc/wire/compression.h"

namespace esc::search {
namespace {

// Converts hexadecimal digits to bytes. Text between apostrophes is copied.
std::string sample_bytes(std::string_view notation) {
  std::string bytes;
  bool in_text = false;
  for (std::size_t at = 0; at < notation.size(); ++at) {
    if (notation[at] == '\'') {
      in_text = !in_text;
    } else if (in_text) {
      bytes += notation[at];
    } else if (notation[at] != ' ') {
      bytes += static_cast<char>(std::stoi(std::string(notation.substr(at++, 2)), nullptr, 16));
    }
  }
  return bytes;
}

std::string gzipped(std::string_view bytes) {
  std::vector<std::byte> room(wire::compressed_bytes_max(wire::Codec::gzip, bytes.size()));
  return std::string(as_text(wire::compress(wire::Codec::gzip, as_bytes(bytes), room).value()));
}

bool text_finds(const std::string& text, std::string_view value) {
  return RecordFilter{.text = text}.takes({.value = value});
}

bool filter_finds(const std::string& filter, const async_client::RecordView& record) {
  return RecordFilter{.where = Condition::parse(filter, 0).value()}.takes(record);
}

struct FormatSample {
  const char* bytes;
  const char* format;
  const char* text;
  const char* partial = "";
};

constexpr FormatSample kFormatSamples[] = {
    {"84 a2'id' cf ffffffffffffffff a2'ok' c3 a4'list' 93 01 e0 c0 a3'raw' c4 02 fffe", "msgpack",
     R"({"id": 18446744073709551615, "ok": true, "list": [1, -32, null], "raw": "0xfffe"})"},
    {"81 a1't' d6 ff 00000001", "msgpack", R"({"t": "1970-01-01T00:00:01.000Z"})"},
    {"92 d7ff 7735940000000001 c70cff 1dcd6500 ffffffffffffffff", "msgpack",
     R"(["1970-01-01T00:00:01.500Z", "1969-12-31T23:59:59.500Z"])"},
    {"de0002 01 ca 3dcccccd d1 ff00 92 d4 05 07 d902 22 0a", "msgpack",
     R"({"1": 0.1, "-256": [{"type 5": "0x07"}, "\"\n"]})"},
    {"a2 61'a' 01 61'b' 82 02 03", "cbor", R"({"a": 1, "b": [2, 3]})"},
    {"d9d9f7 bf 61'a' 9f 20 f93c00 f97e00 7f 61'x' 61'y' ff ff ff", "cbor", R"({"a": [-1, 1, "NaN", "xy"]})"},
    {"83 c249 010000000000000000 3b ffffffffffffffff c1 1a514b67b0", "cbor",
     R"([18446744073709551616, -18446744073709551616, "2013-03-21T20:04:00.000Z"])"},
    {"0a07'ORDER-1' 109601 1a05 0a03'abc' 2001 2002 29 000000000000f83f", "protobuf",
     R"({"1": "ORDER-1", "2": 150, "3": {"1": "abc"}, "4": [1, 2], "5": 1.5})", "field_numbers"},
    {"00 00000007 00 0a01'x' 1005", "protobuf", R"({"1": "x", "2": 5})", "field_numbers"},
    {"00 00000007 0202 0805", "protobuf", R"({"1": 5})", "field_numbers"},
    {R"(00 0000002a '{"a":1}')", "json", R"({"a":1})"},
    {"00 00000007 0a'hello'", "avro", "hello"},
    {"00 00000007 22'seventeen letters'", "avro", "seventeen letters"},
    {"00 0001869f 02 0a'Meier' 02 8001 0e'Zürich'", "avro", "Meier Zürich", "strings_only"},
    {"00 00000007 14'PAY-000017' 3333333333f34840 06'USD' 08'card'", "avro", "PAY-000017 USD card",
     "strings_only"},
    {"00 00000007 06 6666666666662440 48'123e4567-e89b-12d3-a456-426614174000' 3d0ad7a370fd3340", "avro",
     "123e4567-e89b-12d3-a456-426614174000", "strings_only"},
    {"00 00000007 06 0a'Meier' 22'seventeen letters' 54", "avro", "Meier seventeen letters", "strings_only"},
    {"000000000000002a", "number64", "42"},
    {"0000019b4c0a2000", "number64", "1766507290624"},
    {"3ff8000000000000", "number64", "1.5"},
    {"fffffffe", "number32", "-2"},
    {"efbbbf '[1]'", "text", "[1]"},
    {"fffe 4100 fc00 3dd8 00de", "utf16", "Aü😀"},
    {"feff 0041 00fc", "utf16", "Aü"}};

TEST(Decode, every_kind_of_search_finds_the_displayed_text) {
  for (const FormatSample& sample : kFormatSamples) {
    SCOPED_TRACE(sample.bytes);
    for (const std::string& bytes : {sample_bytes(sample.bytes), gzipped(sample_bytes(sample.bytes))}) {
      Json decoded = event_json({.value = bytes}, {})["value"]["decoded"];
      EXPECT_EQ(decoded["format"], sample.format);
      EXPECT_EQ(decoded["text"], sample.text);
      EXPECT_EQ(decoded.value("partial", ""), sample.partial);
      const RecordFilter by_text{.text = std::string(sample.text)};
      EXPECT_TRUE(by_text.takes({.key = bytes}) && by_text.takes({.value = bytes}) &&
                  by_text.takes({.headers = {{"h", bytes}}}));
      EXPECT_TRUE(RecordFilter{.key = sample.text}.takes({.key = bytes}));
      EXPECT_TRUE(filter_finds("@header.h = " + Json(sample.text).dump(), {.headers = {{"h", bytes}}}));
      EXPECT_FALSE(text_finds("absent", bytes) || RecordFilter{.key = "7"}.takes({.key = bytes}));
    }
  }
}

TEST(Decode, unknown_formats_are_found_by_their_hexadecimal_digits) {
  for (const char* const notation :
       {"fffe", "81a1", "dd ffffffff 'no such list'", "81 81 01 01 01", "bf 61'a'"}) {
    const std::string bytes = sample_bytes(notation);
    EXPECT_EQ(decode(bytes).format, Format::binary) << notation;
    EXPECT_TRUE(text_finds("0x" + in_hex(bytes), bytes) && text_finds("0x" + in_hex(bytes), gzipped(bytes)));
    EXPECT_TRUE(RecordFilter{.key = "0x" + in_hex(bytes)}.takes({.key = bytes}));
  }
  EXPECT_FALSE(text_finds("0x41", "A"));
  EXPECT_FALSE(text_finds("fe", "\xff\xfe"));
}

TEST(Decode, text_search_ignores_json_escapes_and_spacing) {
  const std::string_view json = R"({"name":"M\u00fcller \ud83d\ude00","url":"a\/b","n":[1,2],"s":"x,y"})";
  for (const char* const text : {"Müller 😀", "M\\u00fcller", "a/b", R"("name": "Müller)", "[\n  1,\n  2\n]"})
    EXPECT_TRUE(text_finds(text, json)) << text;
  for (const char* const text : {"müller", "x, y", R"("url": "Müller)"})
    EXPECT_FALSE(text_finds(text, json)) << text;
  EXPECT_TRUE(text_finds("\\x1b[31mred", "\x1b[31mred"));
}

TEST(Decode, text_search_finds_text_that_was_copied_to_one_line) {
  EXPECT_TRUE(text_finds("failed at main", "failed\r\n\tat main"));
  EXPECT_TRUE(text_finds("failed \tat main", "failed\r\n\tat main"));
  EXPECT_TRUE(text_finds("INFO ready", "INFO  ready"));
  EXPECT_FALSE(text_finds("INFO  ready", "INFO ready"));
  for (const char* const text : {"ff fd  fc fb", "0xfffd..."})
    EXPECT_TRUE(text_finds(text, sample_bytes("fffdfcfbfa"))) << text;
}

TEST(Decode, an_integer_key_is_found_even_if_it_resembles_another_format) {
  EXPECT_TRUE(RecordFilter{.key = "134287361"}.takes({.key = "\x08\x01\x10\x01"}));
  EXPECT_TRUE(filter_finds("@key > 41 and @key < 43", {.key = sample_bytes("0000002a")}));
}

TEST(Decode, nesting_is_limited) {
  for (const char opening : {'\x91', '\x81', '\x9f', '\xc6'})
    EXPECT_EQ(decode(std::string(100'000, opening) + '\x01').format, Format::binary);
  std::string message = "\x08\x01";
  for (int i = 0; i < 60; ++i) message.insert(0, {'\x12', static_cast<char>(message.size())});
  EXPECT_EQ(std::ranges::count(*decode(message).content, '{'), 33);
  EXPECT_EQ(decode(gzipped(gzipped("text"))).format, Format::binary);
}

TEST(Decode, decompression_is_limited_and_the_start_remains_searchable) {
  const std::string bomb = gzipped(R"({"a": {"id": 7, "text": ")" + std::string(kMiB, 'x') + "\"}}");
  EXPECT_EQ(decode(bomb).partial, Partial::too_large);
  EXPECT_EQ(decode(bomb).content->size(), kCompressionRatioMax * bomb.size());
  EXPECT_TRUE(filter_finds("a.id = 7 and a.text startswith xxx", {.value = bomb}));
  Json live = event_json({.value = bomb}, {})["value"]["decoded"];
  EXPECT_EQ(live["text"].get<std::string>().size(), 16 * bomb.size());
  EXPECT_EQ(live["truncated"], true);
  EXPECT_EQ(decode(gzipped("äöü"), 5).content, "äö");
  EXPECT_EQ(decode(gzipped("äöü"), 6).partial, Partial::no);
  EXPECT_EQ(decode(gzipped(sample_bytes("93 c2 c2 c2")), 6).content, "[false");
  EXPECT_EQ(decode(gzipped("one ") + gzipped("two")).content, "one two");
  EXPECT_EQ(decode(gzipped("some text").substr(0, 16)).partial, Partial::damaged);

  async_client::RecordView view;
  view.headers.assign(1024, {"h", bomb});
  EXPECT_EQ(DecodedRecord(view).headers()[0].content().size(), kDecompressedBytesMax / 1024);
}

}  // namespace
}  // namespace esc::search
