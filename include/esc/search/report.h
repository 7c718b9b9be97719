// Collects the reasons that a search may have found fewer records than the user expects.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "esc/json/json.h"
#include "esc/search/condition.h"
#include "esc/search/decode.h"

namespace esc::search {

class SearchReport {
 public:
  explicit SearchReport(const std::optional<Condition>& where);

  // Call this function after the filter has examined the record.
  void add(DecodedRecord& record, bool matched);
  // Counts the records of a batch that could not be decompressed.
  void add_unreadable(std::int64_t records) { undecoded_ += records; }

  // Returns an object with the members missing_fields, partly_decoded, undecoded and hints. It also has
  // filter_error if no record matched and the records show that a part of the filter was not understood.
  [[nodiscard]] json::Json to_json() const;

 private:
  struct Evidence {
    bool field_found = false;
    bool node_matched = false;
  };

  [[nodiscard]] std::vector<std::string> ambiguities() const;
  [[nodiscard]] std::string filter_error() const;

  std::shared_ptr<const Expression> expression_;  // null if the search has no filter expression
  std::vector<std::size_t> missing_;              // the indexes of the fields that no record has had
  std::vector<Evidence> evidence_;                // for each ambiguity of the expression
  std::int64_t partly_decoded_ = 0;
  std::int64_t undecoded_ = 0;
  std::int64_t scanned_ = 0;
  bool matched_ = false;
  bool skipped_ = false;  // a record has exceeded the work limit
};

}  // namespace esc::search
