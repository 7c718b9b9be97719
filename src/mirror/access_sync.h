// Copies the source's ACLs, quotas and users. It runs on the controller's node.
#pragma once

#include "cluster.h"
#include "esc/catalog/command.h"
#include "round_report.h"

namespace esc::mirror {

class AccessSync {
 public:
  AccessSync(MirrorContext& context, Cluster& source, Cluster& local, AccessReport& report)
      : context_(context), source_(source), local_(local), report_(report) {}

  // Unless `is_urgent` is true, a call may do nothing, so that many entries are read less often. If the
  // mirror is not started, the call only reads. A failure also appears in the report.
  [[nodiscard]] Task<Status> sync(bool is_urgent);

 private:
  [[nodiscard]] Task<Status> read(catalog::AccessValues& wanted, AccessReport& report);
  [[nodiscard]] Task<Status> read_acls(client::ServerKind kind, catalog::AccessValues& wanted,
                                       AccessReport& report);
  [[nodiscard]] Task<Status> read_quotas(catalog::AccessValues& wanted, AccessReport& report);
  [[nodiscard]] Task<Status> read_users();
  [[nodiscard]] Task<Status> store(const std::vector<std::byte>& wanted, bool may_grant);

  MirrorContext& context_;
  Cluster& source_;
  Cluster& local_;
  AccessReport& report_;
  Nanos read_again_at_ = 0;
  std::vector<catalog::AccessValues::WholeUser> users_;
  std::vector<std::byte> users_digest_;
  // Describes the last complete store().
  std::size_t stored_hash_ = 0;
  Nanos store_again_at_ = 0;
  std::vector<std::string> stored_notes_;
};

}  // namespace esc::mirror
