// Runs the mirrors of one node (docs/decisions/0071-mirrors.md). The service reads their definitions from the
// node, and does nothing while there are none.
//
// Threading: the thread of the Environment.
#pragma once

#include <cstdint>
#include <memory>
#include <string_view>

#include "esc/mirror/environment.h"

namespace esc::mirror {

class Service {
 public:
  explicit Service(Environment& environment);
  ~Service();
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  // broker::MirrorHost documents these two functions. Tickets must increase.
  void wake();
  void request_round(std::string_view mirror, std::int64_t ticket);

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace esc::mirror
