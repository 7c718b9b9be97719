// Builds the body of a MirrorProgress response.
#pragma once

#include <deque>

#include "copier.h"
#include "esc/wire/api/mirror_progress.h"
#include "round_report.h"

namespace esc::mirror {

// The arguments of add() must stay unchanged until encode().
class ProgressReport {
 public:
  // `copier` is null if the mirror copies nothing, and `rounds` is null unless this node is the controller.
  void add(const MirrorContext& context, const Copier* copier, const RoundHistory* rounds);
  [[nodiscard]] std::vector<std::byte> encode() const;

 private:
  using Response = wire::MirrorProgressResponse;
  // The arrays to which one Response::Mirror points.
  struct Arrays {
    std::vector<Response::Topic> topics;
    std::map<std::tuple<std::string_view, std::string_view, bool>, std::vector<std::int32_t>> failing;
    std::vector<Response::Problem> problems;
    std::vector<Response::Item> items;
    std::vector<wire::String> notes;
    std::vector<wire::String> security_problems;
    std::vector<wire::String> written_topics;
  };
  static void add_partitions(const Copier& copier, Arrays& arrays);
  static void add_items(const RoundReport& round, Arrays& arrays);

  std::deque<Arrays> arrays_;
  std::vector<Response::Mirror> mirrors_;
};

}  // namespace esc::mirror
