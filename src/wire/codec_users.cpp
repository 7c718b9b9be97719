// Codecs for Kafka's credential APIs and the private user management APIs.
#include "engine.h"
#include "esc/wire/api/alter_user.h"
#include "esc/wire/api/alter_user_scram_credentials.h"
#include "esc/wire/api/describe_clients.h"
#include "esc/wire/api/describe_refusals.h"
#include "esc/wire/api/describe_user_scram_credentials.h"
#include "esc/wire/api/describe_users.h"

namespace esc::wire {

ESC_WIRE_INSTANTIATE_CODEC(AlterUserRequest);
ESC_WIRE_INSTANTIATE_CODEC(AlterUserResponse);
ESC_WIRE_INSTANTIATE_CODEC(AlterUserScramCredentialsRequest);
ESC_WIRE_INSTANTIATE_CODEC(AlterUserScramCredentialsResponse);
ESC_WIRE_INSTANTIATE_CODEC(DescribeClientsRequest);
ESC_WIRE_INSTANTIATE_CODEC(DescribeClientsResponse);
ESC_WIRE_INSTANTIATE_CODEC(DescribeRefusalsRequest);
ESC_WIRE_INSTANTIATE_CODEC(DescribeRefusalsResponse);
ESC_WIRE_INSTANTIATE_CODEC(DescribeUserScramCredentialsRequest);
ESC_WIRE_INSTANTIATE_CODEC(DescribeUserScramCredentialsResponse);
ESC_WIRE_INSTANTIATE_CODEC(DescribeUsersRequest);
ESC_WIRE_INSTANTIATE_CODEC(DescribeUsersResponse);

}  // namespace esc::wire
