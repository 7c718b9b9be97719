#include "esc/controller/committed_catalog.h"

#include <utility>

namespace esc::controller {

void CommittedCatalog::begin_saving(StateRecords& out, bool everything) {
  if (std::exchange(saved_, state().applied()) == state().applied() && !everything) return;
  out.put(table(), {}, [this](std::vector<std::byte>& bytes) { state().save(bytes); });
}

}  // namespace esc::controller
