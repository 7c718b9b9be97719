#include "context.h"

#include <fmt/format.h>

namespace esc::mirror {
namespace {

std::string name_and_number(wire::ErrorCode code) {
  return fmt::format("{} ({})", wire::to_string(code), std::to_underlying(code));
}

}  // namespace

std::string source_error_text(wire::ErrorCode code) {
  const bool denied = code == wire::ErrorCode::topic_authorization_failed ||
                      code == wire::ErrorCode::group_authorization_failed;
  return "the source responds with " + name_and_number(code) +
         (denied ? "; grant Read, Describe and DescribeConfigs to the mirror's user there"
                 : "; check the health of the source");
}

std::string local_error_text(wire::ErrorCode code) {
  const bool is_full = code == wire::ErrorCode::not_enough_replicas;
  return is_full ? "this cluster has no disk space; add space, or delete other data"
                 : "this cluster responds with " + name_and_number(code) + "; run esctl cluster status";
}

std::string lost_topic_text(std::string_view what) {
  return std::string(what) +
         "; keep the copy with esctl mirror promote --force --topic, or discard it with esctl mirror resync";
}

std::string diverged_text(bool unconfirmed, std::int64_t common_end, std::int64_t end) {
  if (!unconfirmed) return lost_topic_text(kDiverged);
  if (common_end < 0 || common_end > end)
    return lost_topic_text("the source was promoted with other records than this cluster has");
  return lost_topic_text(
      fmt::format("only this cluster has the offsets {} to {}, because the source was promoted before them",
                  common_end, end - 1));
}

}  // namespace esc::mirror
