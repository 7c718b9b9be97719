// Classifies the errno of a failed read. If the device has lost the data, the result is Errc::corruption, and
// the node repairs the data as it would after a checksum mismatch. Any other failure is Errc::io_error.
// Failed writes and syncs are not classified, because they are never recoverable.
//
// Linux reports an unreadable sector (a medium error) as ENODATA, or as EIO if the read went through the page
// cache. It reports a mismatch of the device's integrity data (protection information) as EILSEQ. See
// blk_status_to_errno in blk-core.c. File systems report failures of their own checksums as EBADMSG or
// EUCLEAN.
#pragma once

#include <cerrno>

#include "esc/base/result.h"

namespace esc::io {

[[nodiscard]] inline Errc read_failure(int os_error) {
  switch (os_error) {
    case EIO:
    case ENODATA:
    case EILSEQ:
    case EBADMSG:
    case EUCLEAN: return Errc::corruption;
    default: return Errc::io_error;
  }
}

}  // namespace esc::io
