// The id of a topic: a random UUID that distinguishes the topic from earlier topics with the same name.
#pragma once

#include <array>
#include <cstddef>

namespace esc {

using TopicId = std::array<std::byte, 16>;

}  // namespace esc
