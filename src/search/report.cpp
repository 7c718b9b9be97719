#include "esc/search/report.h"

#include <algorithm>

#include "filter/advice.h"
#include "filter/expression.h"

namespace esc::search {

SearchReport::SearchReport(const std::optional<Condition>& where) {
  if (!where) return;
  expression_ = where->expression_;
  for (std::size_t i = 0; i < expression_->fields.size(); ++i) missing_.push_back(i);
}

void SearchReport::add(DecodedRecord& record, bool matched) {
  scanned_ = true;
  matched_ = matched_ || matched;
  std::erase_if(missing_, [&](std::size_t index) {
    const FilterField& field = expression_->fields[index];
    return (matched && field.may_be_text) || field.occurs_in(record);
  });
  if (record.was_partial()) {
    ++partly_decoded_;
  } else if (record.value.was_binary()) {
    ++undecoded_;
  }
}

json::Json SearchReport::to_json() const {
  std::vector<std::string> fields;
  std::vector<std::string> hints;
  const auto add_once = [](std::vector<std::string>& list, std::string_view text) {
    if (!text.empty() && std::ranges::find(list, text) == list.end()) list.emplace_back(text);
  };
  if (scanned_ && expression_) {
    for (const std::size_t index : missing_) {
      add_once(fields, expression_->fields[index].source);
      add_once(hints, missing_field_hint(expression_->fields[index].source));
    }
    for (const std::string& hint : expression_->hints) {
      if (!matched_) add_once(hints, hint);
    }
  }
  return {{"missing_fields", fields},
          {"partly_decoded", partly_decoded_},
          {"undecoded", undecoded_},
          {"hints", hints}};
}

}  // namespace esc::search
