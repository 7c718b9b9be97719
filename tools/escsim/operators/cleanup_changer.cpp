#include "cleanup_changer.h"

#include <array>

#include "esc/base/text.h"
#include "esc/catalog/node_settings.h"
#include "esc/wire/api/incremental_alter_configs.h"

namespace esc::escsim {
namespace {

struct CleanupSettings {
  std::string_view policy;
  std::string_view ms;
  std::string_view bytes;
};

constexpr CleanupSettings kKeepsAll = {"delete", "-1", "-1"};
constexpr std::array<CleanupSettings, 4> kRemoves = {{{"delete", "300", "-1"},
                                                      {"delete", "-1", "1"},
                                                      {"compact", "-1", "-1"},
                                                      {"compact,delete", "2000", "-1"}}};
constexpr std::int16_t kChangeVersion = 1;

}  // namespace

CleanupChanger::CleanupChanger(World& world, std::uint32_t host_number, std::string name, Prng prng)
    : Sender(world, host_number, std::move(name), prng) {
  topic_ = kAdjustedTopic;
}

Nanos CleanupChanger::work(Nanos now) {
  if (!asking_ && now >= next_change_ && !(stopping() && keeps_)) change();
  if (now < next_write_) return next_write_;
  if (created_ && !writing_ && !stopping()) write();
  next_write_ = now + prng_.between(10, 120) * kMillisecond;
  return next_write_;
}

void CleanupChanger::change() {
  asking_ = true;
  if (!created_) {
    const wire::CreateTopicsRequest::Config configs[] = {
        kAnyClock,
        {.name = "segment.bytes", .value = "16384"},
        {.name = "retention.ms", .value = "-1"},
        {.name = "min.cleanable.dirty.ratio", .value = "0.1"}};
    return create_topic(configs, [this](bool exists) {
      asking_ = false;
      created_ = keeps_ = exists;
      next_change_ = loop_->now() + kErrorPause;
    });
  }
  const bool keeps = !std::exchange(keeps_, false);
  const CleanupSettings& settings = keeps ? kKeepsAll : kRemoves[prng_.below(kRemoves.size())];
  const wire::IncrementalAlterConfigsRequest::Resource::Config configs[] = {
      {.name = "cleanup.policy", .value = settings.policy},
      {.name = "retention.ms", .value = settings.ms},
      {.name = "retention.bytes", .value = settings.bytes}};
  const wire::IncrementalAlterConfigsRequest::Resource resource{
      .resource_type = catalog::kResourceTopic, .resource_name = topic_, .configs = configs};
  wire::IncrementalAlterConfigsRequest request;
  request.resources = {&resource, 1};
  // The connection for records may be closed after a timeout, and a response may wait for eight seconds.
  link_to(any_node(), /*spare=*/true)
      ->call(request, kChangeVersion, keeps ? 9 * kSecond : kCallTimeout,
             [this, keeps, fenced = world_.model.has_fences()](const ByteView* body) {
               asking_ = false;
               next_change_ = loop_->now() + prng_.between(20, keeps ? 800 : 2500) * kMillisecond;
               if (body == nullptr) return;
               const Reply<wire::IncrementalAlterConfigsResponse> answer(*body, kChangeVersion);
               if (!answer || answer->responses.size() != 1)
                 return world_.model.fail(name_ + ": malformed IncrementalAlterConfigs response");
               const wire::ErrorCode code = answer->responses[0].error_code;
               world_.trace.event(name_, "turns cleanup {}: {}", keeps ? "off" : "on", wire::to_string(code));
               keeps_ = keeps && code == wire::ErrorCode::none;
               if (keeps_ && fenced) world_.cleanup.acknowledged();
             });
}

void CleanupChanger::write() {
  value_.assign(static_cast<std::size_t>(prng_.between(1, 4000)), std::byte{7});
  wire::BatchBuilder builder(scratch_, {});
  ESC_ASSERT(builder.append(loop_->wall_ms(), as_bytes(prng_.chance(1, 2) ? "a" : "b"), ByteView(value_)));
  const std::int32_t node = node_ != 0 ? std::exchange(node_, 0) : any_node();
  writing_ = true;
  send_by(*link_to(node), 0, builder.finish(), [this, node](const ByteView* body) {
    writing_ = false;
    const auto result = body == nullptr ? std::nullopt : outcome(*body);
    if (!result || result->code != wire::ErrorCode::none) return;
    node_ = node;
    ++acknowledged_;
  });
}

}  // namespace esc::escsim
