// The commands of `esctl mirror` (docs/decisions/0071-mirrors.md). They fail with Errc::not_found for an
// unknown mirror. mirror_promote() and mirror_verify() print their findings even if they fail.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "commands.h"
#include "mirror_checks.h"

namespace esc::esctl {

// For `alter`, an empty text or a negative number keeps the current value.
struct MirrorCreateOptions {
  std::string name;
  std::string source;
  std::string credentials;
  NameFilter topics;
  NameFilter groups;
  std::int64_t bytes_per_second = 0;  // 0 for no limit
  std::int64_t delete_delay_ms = std::int64_t{24} * 3600 * 1000;
  bool open = false;
  bool copies_acls = false;
  bool copies_users = false;
  bool reverse = false;
};
struct MirrorPromoteOptions {
  std::string name;
  MirrorSelection selection;
  bool dry_run = false;
  bool force = false;
  bool confirmed = false;
  std::optional<std::int64_t> gap;
  bool keep = false;
};
struct MirrorResyncOptions {
  std::string name;
  std::string topic;
  bool confirmed = false;
};
struct MirrorSkipOptions {
  std::string name;
  std::string topic;
  std::int32_t partition = 0;
  std::int64_t to = 0;
  bool confirmed = false;
};
struct MirrorVerifyOptions {
  std::string name;
  NamePatterns topics;
  std::string source_config;  // an optional properties file for the source
};

[[nodiscard]] Status mirror_create(const Options& options, const MirrorCreateOptions& wanted);
[[nodiscard]] Status mirror_alter(const Options& options, const MirrorCreateOptions& wanted);
[[nodiscard]] Status mirror_skip(const Options& options, const MirrorSkipOptions& wanted);
[[nodiscard]] Status mirror_list(const Options& options);
[[nodiscard]] Status mirror_status(const Options& options, const std::string& name, bool shows_topics);
[[nodiscard]] Status mirror_promote(const Options& options, const MirrorPromoteOptions& wanted);
[[nodiscard]] Status mirror_pause(const Options& options, const std::string& name, bool force);
[[nodiscard]] Status mirror_resume(const Options& options, const std::string& name);
[[nodiscard]] Status mirror_resync(const Options& options, const MirrorResyncOptions& wanted);
[[nodiscard]] Status mirror_delete(const Options& options, const std::string& name);
[[nodiscard]] Status mirror_verify(const Options& options, const MirrorVerifyOptions& wanted);

}  // namespace esc::esctl
