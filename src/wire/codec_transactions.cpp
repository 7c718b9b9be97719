// APIs of transactional producers.
#include "engine.h"
#include "esc/wire/api/add_offsets_to_txn.h"
#include "esc/wire/api/add_partitions_to_txn.h"
#include "esc/wire/api/end_txn.h"
#include "esc/wire/api/txn_offset_commit.h"
#include "esc/wire/api/write_txn_markers.h"

namespace esc::wire {

ESC_WIRE_INSTANTIATE_CODEC(AddOffsetsToTxnRequest);
ESC_WIRE_INSTANTIATE_CODEC(AddOffsetsToTxnResponse);
ESC_WIRE_INSTANTIATE_CODEC(AddPartitionsToTxnRequest);
ESC_WIRE_INSTANTIATE_CODEC(AddPartitionsToTxnResponse);
ESC_WIRE_INSTANTIATE_CODEC(EndTxnRequest);
ESC_WIRE_INSTANTIATE_CODEC(EndTxnResponse);
ESC_WIRE_INSTANTIATE_CODEC(TxnOffsetCommitRequest);
ESC_WIRE_INSTANTIATE_CODEC(TxnOffsetCommitResponse);
ESC_WIRE_INSTANTIATE_CODEC(WriteTxnMarkersRequest);
ESC_WIRE_INSTANTIATE_CODEC(WriteTxnMarkersResponse);

}  // namespace esc::wire
