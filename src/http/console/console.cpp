#include "console.h"

#include <algorithm>
#include <vector>

#include "../handlers.h"
#include "esc/wire/compression.h"

namespace esc::http {

namespace {

// The Content-Security-Policy forbids external resources, inline code and embedding in a frame.
constexpr std::string_view kPolicy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; connect-src 'self'; "
    "font-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

std::string decompressed(const ConsoleFile& file) {
  std::vector<std::byte> room(file.size);
  const auto bytes = wire::decompress(wire::Codec::gzip, std::as_bytes(file.gzip), room);
  return bytes ? std::string(as_text(*bytes)) : std::string();
}

}  // namespace

Task<HandlerResult> console_file(Call& call) {
  const std::string path = call.parts.empty() ? "/" : "/assets/" + call.parts[0];
  const auto files = console_files();
  const auto file = std::ranges::find(files, std::string_view(path), &ConsoleFile::path);
  if (file == files.end()) co_return reject(404, "there is no such file");
  ops::HttpResponse answer{.content_type = std::string(file->type), .body = {}};
  answer.fields = {{"Content-Security-Policy", std::string(kPolicy)},
                   {"Referrer-Policy", "no-referrer"},
                   {"Cross-Origin-Opener-Policy", "same-origin"},
                   {"Cross-Origin-Resource-Policy", "same-origin"},
                   {"Vary", "Accept-Encoding"}};
  // Assets can be cached indefinitely, because their names change with their content.
  if (!call.parts.empty()) answer.fields.push_back({"Cache-Control", "private, max-age=31536000, immutable"});
  if (call.request.field("Accept-Encoding").contains("gzip")) {
    answer.body = std::string(file->gzip.begin(), file->gzip.end());
    answer.fields.push_back({"Content-Encoding", "gzip"});
  } else {
    answer.body = decompressed(*file);
  }
  co_return std::move(answer);
}

}  // namespace esc::http
