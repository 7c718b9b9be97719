#include "esc/search/report.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "filter/advice.h"
#include "filter/expression.h"

namespace esc::search {

namespace {

// Every unquoted word could be a field name. Looking for it in all records would slow down ordinary searches.
constexpr std::int64_t kRecordsSampledForFields = 1'000;
constexpr const char* kSkippedMessage =
    "The search skipped records that are too large for this filter. Simplify the filter: shorten its "
    "patterns, or use fewer terms.";

}  // namespace

SearchReport::SearchReport(const std::optional<Condition>& where) {
  if (!where) return;
  expression_ = where->expression_;
  for (std::size_t i = 0; i < expression_->fields.size(); ++i) missing_.push_back(i);
  for (const Ambiguity& ambiguity : expression_->ambiguities)
    evidence_.push_back({.field_found = !ambiguity.if_field});
}

void SearchReport::add(DecodedRecord& record, bool matched) {
  ++scanned_;
  matched_ = matched_ || matched;
  skipped_ = skipped_ || record.over_work_limit();
  std::erase_if(missing_, [&](std::size_t index) {
    const FilterField& field = expression_->fields[index];
    return (matched && field.may_be_text) || field.occurs_in(record);
  });
  for (std::size_t i = 0; i < evidence_.size(); ++i) {
    const Ambiguity& ambiguity = expression_->ambiguities[i];
    Evidence& evidence = evidence_[i];
    if (evidence.node_matched || (!evidence.field_found && scanned_ > kRecordsSampledForFields)) continue;
    if (!evidence.field_found && ambiguity.if_field)
      evidence.field_found = ambiguity.if_field->occurs_in(record);
    if (ambiguity.unless_node) evidence.node_matched = expression_->holds(*ambiguity.unless_node, record);
  }
  if (record.was_partial()) {
    ++partly_decoded_;
  } else if (record.value.was_binary()) {
    ++undecoded_;
  }
}

std::vector<std::string> SearchReport::ambiguities() const {
  std::vector<std::string> messages;
  for (std::size_t i = 0; i < evidence_.size(); ++i) {
    if (evidence_[i].field_found && !evidence_[i].node_matched)
      messages.push_back(expression_->ambiguities[i].message);
  }
  return messages;
}

std::string SearchReport::filter_error() const {
  if (matched_ || scanned_ == 0) return {};
  if (skipped_) return kSkippedMessage;
  if (!missing_.empty()) {
    const FilterField& field = expression_->fields[missing_.front()];
    std::string hint = missing_field_hint(field.source);
    if (hint.empty() && field.may_be_text) hint = "To search only for text, use quotes.";
    return fmt::format("No scanned record has the field {}.{}{}", field.source, hint.empty() ? "" : " ",
                       hint);
  }
  const std::vector<std::string> messages = ambiguities();
  return messages.empty() ? std::string() : messages.front();
}

json::Json SearchReport::to_json() const {
  std::vector<std::string> fields;
  std::vector<std::string> hints;
  const auto add_once = [](std::vector<std::string>& list, std::string_view text) {
    if (!text.empty() && std::ranges::find(list, text) == list.end()) list.emplace_back(text);
  };
  if (skipped_) add_once(hints, kSkippedMessage);
  if (scanned_ > 0 && expression_) {
    for (const std::size_t index : missing_) {
      add_once(fields, expression_->fields[index].source);
      add_once(hints, missing_field_hint(expression_->fields[index].source));
    }
    for (const std::string& message : ambiguities()) add_once(hints, message);
    for (const std::string& hint : expression_->hints) {
      if (!matched_) add_once(hints, hint);
    }
  }
  json::Json report = {{"missing_fields", fields},
                       {"partly_decoded", partly_decoded_},
                       {"undecoded", undecoded_},
                       {"hints", hints}};
  if (std::string error = filter_error(); !error.empty()) report["filter_error"] = std::move(error);
  return report;
}

}  // namespace esc::search
