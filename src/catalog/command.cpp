#include "esc/catalog/command.h"

#include "esc/base/fields.h"

namespace esc::catalog {
namespace {

template <std::size_t... Places>
std::optional<CatalogCommand> read_command(std::size_t place, ByteReader& reader,
                                           std::index_sequence<Places...>) {
  std::optional<CatalogCommand> command;
  const auto read = [&]<std::size_t Place>() {
    if (place == Place) command = read_fields<std::variant_alternative_t<Place, CatalogCommand>>(reader);
  };
  (read.template operator()<Places>(), ...);
  return command;
}

}  // namespace

bool Split::reassign(Topic& topic) const {
  bool any = false;
  for (PartitionAssignment& assignment : topic.partitions) {
    if (!moves(assignment.id)) continue;
    assignment.group = child;
    any = true;
  }
  return any;
}

std::vector<std::byte> encode(const CatalogCommand& command) {
  std::vector<std::byte> bytes;
  ByteWriter writer(bytes);
  writer.number(static_cast<std::uint8_t>(command.index() + 1));
  std::visit([&writer](const auto& each) { write_fields(writer, each); }, command);
  return bytes;
}

std::optional<CatalogCommand> decode_catalog_command(ByteView bytes) {
  ByteReader reader(bytes);
  const std::size_t place = std::size_t{reader.number<std::uint8_t>()} - 1;
  auto command = read_command(place, reader, std::make_index_sequence<std::variant_size_v<CatalogCommand>>());
  if (!reader.at_end()) return std::nullopt;
  return command;
}

}  // namespace esc::catalog
