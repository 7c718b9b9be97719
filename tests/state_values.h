// Reads state records as recovery does, for tests of the modules that write them.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "esc/base/state_records.h"

namespace esc {

// The newest values of all keys, in the order of the keys. The records belong to one table.
inline std::vector<std::byte> newest_values(ByteView records) {
  std::map<std::string, ByteView> values;
  for (ByteReader reader(records); !reader.at_end() && !reader.failed();) {
    static_cast<void>(reader.number<std::uint8_t>());
    const std::string key = reader.text();
    values[key] = reader.blob();
  }
  std::vector<std::byte> all;
  for (const auto& [key, value] : values) ByteWriter(all).bytes(value);
  return all;
}

// Saves the whole state, and returns what load() takes.
std::vector<std::byte> saved_state(auto&& state) {
  StateRecords records;
  state.begin_saving(records, true);
  do {
    records.set_budget(1 << 20);
  } while (!state.save_some());
  return newest_values(records.bytes());
}

}  // namespace esc
