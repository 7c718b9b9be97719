// Enforces the controller_mutation_rate quota, which limits how fast a client creates and deletes partitions.
#pragma once

#include "../admin/admin_call.h"

namespace esc::broker {

// Charges the call's mutations to the client. `strict` means that the client understands
// THROTTLING_QUOTA_EXCEEDED (89), so mutations over the quota are rejected. Older clients are throttled after
// the response.
void count_mutations(Broker& broker, AdminCall& call, bool strict);

}  // namespace esc::broker
