#include "layout_file.h"

#include <utility>

#include "esc/broker/lifecycle.h"
#include "esc/shard/saved_layout.h"

namespace esc::shard {

LayoutFile::LayoutFile(Node& node, Shard& shard, obs::LogSource log)
    : node_(node), shard_(shard), log_(log), path_(layout_path(shard.options().data_directory)) {
  on_file_thread = true;
  run = [](SideCall& call) {
    auto& self = static_cast<LayoutFile&>(call);
    self.result_ =
        io::write_file_atomically(self.node_.files(), self.path_, catalog::encode_layout(self.saving_));
  };
  done = [](SideCall& call, broker::Broker&) { static_cast<LayoutFile&>(call).on_saved(); };
}

void LayoutFile::restore() {
  auto layout = read_layout(node_.files(), shard_.options().data_directory);
  if (!layout && layout.error().code == Errc::not_found) return;
  if (!layout) {
    return log_.warn("layout_file_failed",
                     {{"file", std::string_view(path_)},
                      {"cause", layout.error().message},
                      {"fix", "the node rewrites the file once it reaches another node in cluster.nodes"}});
  }
  saved_ = *std::move(layout);
  broker::restore_layout(shard_.broker(), saved_);
}

void LayoutFile::do_work(Nanos now) {
  const broker::ClusterView& cluster = shard_.broker().context().cluster();
  const catalog::Catalog& catalog = cluster.catalog();
  if (busy_ || now < retry_at_ || catalog.applied() == Index(0) ||
      (catalog.applied() == compared_ && cluster.level() <= saving_.level))
    return;
  compared_ = catalog.applied();
  saving_ = {saved_.index, cluster.level(), catalog.nodes(), catalog.placements()};
  const bool needed = saved_.index != Index(0) || catalog.placement(catalog::kCatalogGroup) != nullptr;
  if (!needed || saving_ == saved_) return;
  saving_.index = catalog.applied();
  busy_ = true;
  shard_.run_on_side_thread(node_.control().file_thread, *this);
}

void LayoutFile::on_saved() {
  busy_ = false;
  if (result_) {
    saved_ = saving_;
    return;
  }
  compared_ = Index(0);
  retry_at_ = shard_.broker().context().env().clock.now() + kSecond;
  log_.log_limited(limiter_, obs::LogLevel::warn, "layout_file_failed",
                   {{"file", std::string_view(path_)},
                    {"cause", result_.error().message},
                    {"fix", "free disk space or correct the cause; the node retries every second"}});
}

}  // namespace esc::shard
