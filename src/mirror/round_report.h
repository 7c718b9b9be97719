// What the controller's node knows about the rounds of one mirror. wire::MirrorProgressResponse describes the
// fields.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "esc/base/units.h"

namespace esc::mirror {

struct Item {
  std::uint64_t fingerprint = 0;
  std::string obstacle{};
  bool needs_operator = false;
  bool is_taken = false;  // a topic of this cluster has the name

  void block(std::string reason) {
    obstacle = std::move(reason);
    needs_operator = true;
  }
};
using Items = std::map<std::string, Item, std::less<>>;

struct RoundReport {
  std::int64_t ticket = 0;
  bool lists_all_items = false;
  bool finished = false;
  std::string held_by{};
  Items topics{};
  Items groups{};
};

struct AccessReport {
  std::vector<std::string> problems{};  // these prevent a clean promotion
  std::vector<std::string> notes{};
};

// Survives a restart of the rounds.
struct RoundHistory {
  std::int64_t requested_ticket = 0;
  Nanos requested_until = 0;  // rounds count as requested until one has finished, or until this time
  WallMs complete_at = -1;
  RoundReport latest{};
  std::set<std::string> setting_notes{};
  AccessReport access{};
  std::set<std::string> written_topics{};
};

}  // namespace esc::mirror
