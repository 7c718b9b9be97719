// The files that the build has packed.
#include "../../src/http/console/console.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/wire/compression.h"

namespace esc::http {
namespace {

constexpr std::size_t kFirstLoadBytesMax = 250 * 1000;

std::string decompressed(const ConsoleFile& file) {
  std::vector<std::byte> room(file.size);
  const auto bytes = wire::decompress(wire::Codec::gzip, std::as_bytes(file.gzip), room);
  return bytes ? std::string(as_text(*bytes)) : std::string();
}

TEST(Console, has_a_page_and_everything_that_it_names) {
  const auto files = console_files();
  const auto page = std::ranges::find(files, std::string_view("/"), &ConsoleFile::path);
  ASSERT_NE(page, files.end());
  const std::string html = decompressed(*page);
  EXPECT_NE(html.find("<!doctype html>"), std::string::npos);
  for (std::size_t at = html.find("/assets/"); at != std::string::npos; at = html.find("/assets/", at + 1)) {
    const std::string path = html.substr(at, html.find('"', at) - at);
    EXPECT_NE(std::ranges::find(files, std::string_view(path), &ConsoleFile::path), files.end()) << path;
  }
}

TEST(Console, is_small_and_has_no_external_resources) {
  std::size_t bytes = 0;
  for (const ConsoleFile& file : console_files()) {
    bytes += file.gzip.size();
    const std::string text = decompressed(file);
    EXPECT_EQ(text.size(), file.size) << file.path;
    if (!file.path.ends_with(".js")) {  // React names pages of its documentation in messages
      const std::size_t foreign = text.find("https://");
      EXPECT_EQ(foreign, std::string::npos) << file.path << ": " << text.substr(foreign, 60);
    }
    if (file.path == "/") {
      EXPECT_EQ(text.find("<script>"), std::string::npos) << "the page's policy forbids scripts in it";
    }
  }
  EXPECT_LT(bytes, kFirstLoadBytesMax);
}

}  // namespace
}  // namespace esc::http
