// Codecs for admin APIs other than those for topics and consumer groups.
#include "engine.h"
#include "esc/wire/api/alter_client_quotas.h"
#include "esc/wire/api/alter_partition_reassignments.h"
#include "esc/wire/api/create_acls.h"
#include "esc/wire/api/delete_acls.h"
#include "esc/wire/api/describe_acls.h"
#include "esc/wire/api/describe_client_quotas.h"
#include "esc/wire/api/describe_producers.h"
#include "esc/wire/api/describe_quorum.h"
#include "esc/wire/api/describe_topic_partitions.h"
#include "esc/wire/api/describe_transactions.h"
#include "esc/wire/api/elect_leaders.h"
#include "esc/wire/api/list_config_resources.h"
#include "esc/wire/api/list_partition_reassignments.h"
#include "esc/wire/api/list_transactions.h"
#include "esc/wire/api/sasl_authenticate.h"
#include "esc/wire/api/sasl_handshake.h"
#include "esc/wire/api/update_features.h"

namespace esc::wire {

ESC_WIRE_INSTANTIATE_CODEC(AlterClientQuotasRequest);
ESC_WIRE_INSTANTIATE_CODEC(AlterClientQuotasResponse);
ESC_WIRE_INSTANTIATE_CODEC(AlterPartitionReassignmentsRequest);
ESC_WIRE_INSTANTIATE_CODEC(AlterPartitionReassignmentsResponse);
ESC_WIRE_INSTANTIATE_CODEC(CreateAclsRequest);
ESC_WIRE_INSTANTIATE_CODEC(CreateAclsResponse);
ESC_WIRE_INSTANTIATE_CODEC(DeleteAclsRequest);
ESC_WIRE_INSTANTIATE_CODEC(DeleteAclsResponse);
ESC_WIRE_INSTANTIATE_CODEC(DescribeAclsRequest);
ESC_WIRE_INSTANTIATE_CODEC(DescribeAclsResponse);
ESC_WIRE_INSTANTIATE_CODEC(DescribeClientQuotasRequest);
ESC_WIRE_INSTANTIATE_CODEC(DescribeClientQuotasResponse);
ESC_WIRE_INSTANTIATE_CODEC(DescribeProducersRequest);
ESC_WIRE_INSTANTIATE_CODEC(DescribeProducersResponse);
ESC_WIRE_INSTANTIATE_CODEC(DescribeQuorumRequest);
ESC_WIRE_INSTANTIATE_CODEC(DescribeQuorumResponse);
ESC_WIRE_INSTANTIATE_CODEC(DescribeTopicPartitionsRequest);
ESC_WIRE_INSTANTIATE_CODEC(DescribeTopicPartitionsResponse);
ESC_WIRE_INSTANTIATE_CODEC(DescribeTransactionsRequest);
ESC_WIRE_INSTANTIATE_CODEC(DescribeTransactionsResponse);
ESC_WIRE_INSTANTIATE_CODEC(ElectLeadersRequest);
ESC_WIRE_INSTANTIATE_CODEC(ElectLeadersResponse);
ESC_WIRE_INSTANTIATE_CODEC(ListConfigResourcesRequest);
ESC_WIRE_INSTANTIATE_CODEC(ListConfigResourcesResponse);
ESC_WIRE_INSTANTIATE_CODEC(ListPartitionReassignmentsRequest);
ESC_WIRE_INSTANTIATE_CODEC(ListPartitionReassignmentsResponse);
ESC_WIRE_INSTANTIATE_CODEC(ListTransactionsRequest);
ESC_WIRE_INSTANTIATE_CODEC(ListTransactionsResponse);
ESC_WIRE_INSTANTIATE_CODEC(SaslAuthenticateRequest);
ESC_WIRE_INSTANTIATE_CODEC(SaslAuthenticateResponse);
ESC_WIRE_INSTANTIATE_CODEC(SaslHandshakeRequest);
ESC_WIRE_INSTANTIATE_CODEC(SaslHandshakeResponse);
ESC_WIRE_INSTANTIATE_CODEC(UpdateFeaturesRequest);
ESC_WIRE_INSTANTIATE_CODEC(UpdateFeaturesResponse);

}  // namespace esc::wire
