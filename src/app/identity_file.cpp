#include "identity_file.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <string_view>

#include "esc/base/bytes.h"
#include "esc/base/crc32c.h"
#include "esc/base/units.h"

namespace esc::app {
namespace {

constexpr std::uint64_t kBytesMax = 64 * kKiB;
// The values of `mode`. A file without this key predates cluster support.
constexpr std::string_view kSingle = "single";
constexpr std::string_view kCluster = "cluster";
constexpr std::string_view kAlone = "alone";  // the value of `began`
constexpr std::string_view kChecksumLine = "checksum = ";

std::string value_of(std::string_view text, std::string_view key) {
  std::size_t at = 0;
  while (at < text.size()) {
    const std::size_t end = std::min(text.find('\n', at), text.size());
    const std::string_view line = text.substr(at, end - at);
    if (line.starts_with(key) && line.substr(key.size()).starts_with(" = ")) {
      std::string value(line.substr(key.size() + 3));
      std::erase(value, '"');
      return value;
    }
    at = end + 1;
  }
  return {};
}

std::uint32_t number_of(const std::string& text) {
  std::uint32_t number = 0;
  std::from_chars(text.data(), text.data() + text.size(), number);
  return number;
}

std::string checksum_line(std::string_view text) {
  return fmt::format("{}\"{:08x}\"\n", kChecksumLine, crc32c(as_bytes(text)));
}

}  // namespace

std::string identity_path(const std::string& data_directory) {
  return data_directory + "/node.toml";
}

Result<std::optional<IdentityFile>> read_identity(io::Files& files, const std::string& data_directory) {
  const std::string path = identity_path(data_directory);
  const auto exists = files.exists(path);
  if (!exists) return std::unexpected(exists.error());
  if (!*exists) return std::nullopt;
  const auto bytes = io::read_whole_file(files, path, kBytesMax);
  if (!bytes) return std::unexpected(bytes.error());
  const std::string_view text = as_text(*bytes);
  const std::size_t seal = text.rfind(kChecksumLine);
  const IdentityFile identity{
      .cluster_id = value_of(text, "cluster_id"),
      .node = NodeId(number_of(value_of(text, "node_id"))),
      .groups = number_of(value_of(text, "groups")),
      .later_groups = number_of(value_of(text, "later_groups")),
      .clustered = value_of(text, "mode") == kCluster,
      .began_alone = value_of(text, "mode") != kCluster || value_of(text, "began") == kAlone,
      .sealed = seal != std::string_view::npos};
  const bool whole = !identity.sealed || text.substr(seal) == checksum_line(text.substr(0, seal));
  if (!whole || value_of(text, "version") != "1" || identity.cluster_id.empty() ||
      identity.groups <= identity.later_groups) {
    return fail(Errc::corruption,
                path +
                    " is damaged: restore it from a backup. It stores the cluster id, the node id and the "
                    "number of Raft groups. On a cluster node you can also remove it, and escd recreates it "
                    "from the configuration and the Raft group directories");
  }
  return identity;
}

Status write_identity(io::Files& files, const std::string& data_directory, const IdentityFile& identity) {
  std::string text = fmt::format(
      "# Written by escd when this directory was created. Do not edit.\nversion = 1\ncluster_id = \"{}\"\n"
      "node_id = {}\ngroups = {}\nmode = \"{}\"\n",
      identity.cluster_id, identity.node.value(), identity.groups, identity.clustered ? kCluster : kSingle);
  if (identity.later_groups > 0) text += fmt::format("later_groups = {}\n", identity.later_groups);
  if (identity.began_alone) text += fmt::format("began = \"{}\"\n", kAlone);
  text += checksum_line(text);
  return io::write_file_atomically(files, identity_path(data_directory), as_bytes(text));
}

}  // namespace esc::app
