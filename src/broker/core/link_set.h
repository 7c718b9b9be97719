// The links to another node that are up.
#pragma once

namespace esc::broker {

struct LinkSet {
  bool group_link = false;  // the link of Raft group 0
  bool node_link = false;

  [[nodiscard]] bool empty() const { return !group_link && !node_link; }
  // Returns true if a link of `earlier` is down, so that a message sent at that time may be lost.
  [[nodiscard]] bool lacks_any_of(LinkSet earlier) const {
    return (earlier.group_link && !group_link) || (earlier.node_link && !node_link);
  }
  bool operator==(const LinkSet&) const = default;
};

}  // namespace esc::broker
