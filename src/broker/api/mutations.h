// Enforces the controller_mutation_rate quota, which limits how fast a client creates and deletes partitions.
#pragma once

#include "../admin/admin_call.h"

namespace esc::broker {

// Charges the partitions that the call creates or deletes to the client's quota. Pass true for `strict` if
// the client understands THROTTLING_QUOTA_EXCEEDED (89). Changes over the quota are then rejected with that
// error.
//
// An older client is throttled after the response instead. Its changes are rejected only if it has exceeded
// the quota by more than Quotas::kBacklogMax.
void count_mutations(Broker& broker, AdminCall& call, bool strict);

}  // namespace esc::broker
