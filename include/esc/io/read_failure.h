// Classifies the errno of a failed read. If the device has lost the data, the result is Errc::corruption,
// which is repaired in the same way as a checksum mismatch. Any other failure is Errc::io_error. This applies
// only to reads, because a failed write or sync is not recoverable.
//
// Linux reports a medium error as ENODATA, or as EIO through the page cache, and mismatched protection
// information as EILSEQ (see blk_status_to_errno in blk-core.c). File systems report failures of their own
// checksums as EBADMSG or EUCLEAN.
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
