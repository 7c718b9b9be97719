#include "esc/host/finding.h"

#include <fmt/format.h>

#include <algorithm>

#include "esc/base/assert.h"
#include "esc/base/text.h"

namespace esc::host {
namespace {

constexpr std::size_t kGradeWidth = 9;
constexpr std::size_t kSubjectWidth = 15;
constexpr std::size_t kLineWidth = 80;

}  // namespace

std::string_view to_string(Grade grade) {
  switch (grade) {
    case Grade::good: return "good";
    case Grade::advice: return "advice";
    case Grade::risk: return "risk";
    case Grade::failure: return "failure";
  }
  ESC_UNREACHABLE("grade");
}

std::pair<std::string_view, std::string_view> cause_and_fix(std::string_view failure) {
  const std::size_t colon = std::min(failure.find(": "), failure.size());
  return {failure.substr(0, colon), failure.substr(std::min(colon + 2, failure.size()))};
}

std::string paragraph(const std::string& first, const std::string& text) {
  const std::size_t indent = first.size();
  std::string out = first;
  std::size_t column = indent;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = std::min(text.find_first_of(" \n", at), text.size());
    const std::string_view word = std::string_view(text).substr(at, end - at);
    if (column > indent && column + 1 + word.size() > kLineWidth) {
      out += "\n" + std::string(indent, ' ');
      column = indent;
    } else if (column > indent) {
      out += ' ';
      ++column;
    }
    out += word;
    column += word.size();
    at = end + 1;
  }
  return out + "\n";
}

std::string format_findings(const std::vector<Finding>& findings) {
  std::string text;
  for (const Finding& finding : findings) {
    const std::string first =
        fmt::format("{:<{}}{:<{}}", to_string(finding.grade), kGradeWidth, finding.subject, kSubjectWidth);
    text += paragraph(first, finding.says);
    if (!finding.fix.empty()) text += paragraph(std::string(first.size(), ' ') + "-> ", finding.fix);
  }
  return text;
}

std::string format_findings_json(const std::vector<Finding>& findings) {
  std::string text = "[";
  for (const Finding& finding : findings) {
    text += fmt::format("{}\n  {{\"subject\": {}, \"grade\": \"{}\", \"says\": {}, \"fix\": {}}}",
                        text.size() > 1 ? "," : "", json_string(finding.subject), to_string(finding.grade),
                        json_string(finding.says), finding.fix.empty() ? "null" : json_string(finding.fix));
  }
  return text + "\n]\n";
}

}  // namespace esc::host
