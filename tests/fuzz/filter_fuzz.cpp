// Parses the first line of the input as a filter expression, and applies it to a record made of the rest.
#include <cstdlib>
#include <string_view>

#include "esc/search/condition.h"
#include "esc/search/report.h"

namespace esc::search {

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  const std::string_view filter = input.substr(0, std::min(input.find('\n'), Condition::kLettersMax));
  const auto condition = Condition::parse(filter, 1'770'000'000'000);
  if (!condition) {
    if (!condition.error().contains("(at character ")) std::abort();
    return 0;
  }
  const std::string_view bytes = input.substr(std::min(filter.size() + 1, size));
  const async_client::RecordView view{.key = bytes, .value = bytes, .headers = {{"h", bytes}}};
  DecodedRecord record(view);
  SearchReport report(*condition);
  report.add(record, condition->holds(record));
  (void)json::text_of(report.to_json());
  return 0;
}

}  // namespace esc::search
