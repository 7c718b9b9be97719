// Reads the segment files of a node at the end of a seed, when nothing is written anymore.
#pragma once

#include <string_view>
#include <vector>

#include "world/host.h"

namespace esc::escsim {

// Compares the files with the model, byte for byte.
void check_segment_files(Host& host, Model& model);

// Returns the batches of a partition from the segment files, followed by those that are only in memory.
[[nodiscard]] std::vector<std::byte> stored_batches(const Host& host, Model& model, std::string_view topic,
                                                    std::int32_t index = 0);

}  // namespace esc::escsim
