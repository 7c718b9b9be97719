// Codecs for the private APIs of mirrors.
#include "engine.h"
#include "esc/wire/api/alter_mirror.h"
#include "esc/wire/api/copy_access.h"
#include "esc/wire/api/copy_offsets.h"
#include "esc/wire/api/copy_records.h"
#include "esc/wire/api/copy_topics.h"
#include "esc/wire/api/describe_mirrors.h"
#include "esc/wire/api/export_users.h"
#include "esc/wire/api/mirror_progress.h"

namespace esc::wire {

ESC_WIRE_INSTANTIATE_CODEC(AlterMirrorRequest);
ESC_WIRE_INSTANTIATE_CODEC(AlterMirrorResponse);
ESC_WIRE_INSTANTIATE_CODEC(CopyAccessRequest);
ESC_WIRE_INSTANTIATE_CODEC(CopyAccessResponse);
ESC_WIRE_INSTANTIATE_CODEC(CopyOffsetsRequest);
ESC_WIRE_INSTANTIATE_CODEC(CopyOffsetsResponse);
ESC_WIRE_INSTANTIATE_CODEC(CopyRecordsRequest);
ESC_WIRE_INSTANTIATE_CODEC(CopyRecordsResponse);
ESC_WIRE_INSTANTIATE_CODEC(CopyTopicsRequest);
ESC_WIRE_INSTANTIATE_CODEC(CopyTopicsResponse);
ESC_WIRE_INSTANTIATE_CODEC(DescribeMirrorsRequest);
ESC_WIRE_INSTANTIATE_CODEC(DescribeMirrorsResponse);
ESC_WIRE_INSTANTIATE_CODEC(ExportUsersRequest);
ESC_WIRE_INSTANTIATE_CODEC(ExportUsersResponse);
ESC_WIRE_INSTANTIATE_CODEC(MirrorProgressRequest);
ESC_WIRE_INSTANTIATE_CODEC(MirrorProgressResponse);

}  // namespace esc::wire
