#include "esc/auth/certificate_name.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <limits>
#include <vector>

#include "esc/base/saved_text.h"
#include "esc/base/text.h"

namespace esc::auth {
namespace {

// X.690: the types that a Name consists of.
constexpr unsigned char kSequence = 0x30;
constexpr unsigned char kSet = 0x31;
constexpr unsigned char kObjectId = 0x06;
// UTF8String, PrintableString, TeletexString, IA5String, GeneralString, BMPString.
constexpr std::array<unsigned char, 6> kStrings = {0x0c, 0x13, 0x14, 0x16, 0x1b, 0x1e};

struct AttributeName {
  std::string_view id;
  std::string_view name;
};
constexpr std::array<AttributeName, 9> kNames = {{{"2.5.4.3", "CN"},
                                                  {"2.5.4.7", "L"},
                                                  {"2.5.4.8", "ST"},
                                                  {"2.5.4.10", "O"},
                                                  {"2.5.4.11", "OU"},
                                                  {"2.5.4.6", "C"},
                                                  {"2.5.4.9", "STREET"},
                                                  {"0.9.2342.19200300.100.1.25", "DC"},
                                                  {"0.9.2342.19200300.100.1.1", "UID"}}};

struct Element {
  unsigned char type = 0;
  std::string_view content;
  std::string_view whole;
};

// Consumes the first element of `der`. Returns nullopt if it is malformed or too large for a Name.
std::optional<Element> take_element(std::string_view& der) {
  if (der.size() < 2) return std::nullopt;
  const auto byte = [&der](std::size_t i) { return static_cast<unsigned char>(der[i]); };
  std::size_t size = byte(1);
  std::size_t head = 2;
  if (size >= 0x80) {
    const std::size_t digits = size - 0x80;
    if (digits == 0 || digits > 2 || der.size() < head + digits) return std::nullopt;
    for (size = 0; head < 2 + digits; ++head) size = size * 256 + byte(head);
  }
  if (der.size() - head < size) return std::nullopt;
  const Element element{
      .type = byte(0), .content = der.substr(head, size), .whole = der.substr(0, head + size)};
  der.remove_prefix(head + size);
  return element;
}

std::optional<Element> take_element(std::string_view& der, unsigned char type) {
  const auto element = take_element(der);
  return element && element->type == type ? element : std::nullopt;
}

// Returns a dotted OID such as "2.5.4.3", or an empty string if it is malformed.
std::string number_text(std::string_view object_id) {
  std::string text;
  std::uint64_t arc = 0;
  bool goes_on = true;  // an id has at least one arc
  for (const char each : object_id) {
    const auto byte = static_cast<unsigned char>(each);
    if (arc > std::numeric_limits<std::uint64_t>::max() >> 7) return {};
    arc = (arc << 7) | (byte & 0x7f);
    goes_on = (byte & 0x80) != 0;
    if (goes_on) continue;
    if (text.empty()) {  // the first value encodes two arcs
      const std::uint64_t first = std::min<std::uint64_t>(arc / 40, 2);
      text = std::to_string(first);
      arc -= first * 40;
    }
    text += '.' + std::to_string(arc);
    arc = 0;
  }
  return goes_on ? std::string() : text;
}

std::string with_escapes(std::string_view value) {
  constexpr std::string_view kSpecial = ",=+<>#;\"\\";
  constexpr std::string_view kBlanks = " \r";
  const std::size_t first = std::min(value.find_first_not_of(kBlanks), value.size());
  const std::size_t last =
      value.find_last_not_of(kBlanks);  // npos if all characters are blanks, which `first` covers
  std::string text;
  for (std::size_t i = 0; i < value.size(); ++i) {
    const char each = value[i];
    if (each == '\0') {
      text += "\\00";
      continue;
    }
    if (i < first || i > last || kSpecial.find(each) != std::string_view::npos) text += '\\';
    text += each;
  }
  return text;
}

// Returns an attribute such as "CN=ann", or an empty string if it is malformed.
std::string attribute_text(std::string_view attribute) {
  const auto id = take_element(attribute, kObjectId);
  const auto value = take_element(attribute);
  if (!id || !value || !attribute.empty()) return {};
  const std::string number = number_text(id->content);
  if (number.empty()) return {};
  const auto known = std::ranges::find(kNames, std::string_view(number), &AttributeName::id);
  if (known == kNames.end()) return number + "=#" + in_hex(value->whole);
  const bool is_string = std::ranges::find(kStrings, value->type) != kStrings.end();
  return std::string(known->name) + '=' +
         (is_string ? with_escapes(value->content) : '#' + in_hex(value->whole));
}

// Returns a relative distinguished name such as "CN=ann+UID=7", or an empty string if it is malformed.
std::string part_text(std::string_view part) {
  std::string text;
  while (!part.empty()) {
    const auto attribute = take_element(part, kSequence);
    const std::string own = attribute ? attribute_text(attribute->content) : std::string();
    if (own.empty()) return {};
    text += (text.empty() ? "" : "+") + own;
  }
  return text;
}

bool is_well_formed(std::string_view name, AlternativeName kind) {
  if (name.empty() || !std::ranges::all_of(name, [](char each) { return each > ' ' && each <= '~'; }))
    return false;
  // The colon check prevents a DNS name from being mistaken for a URI, and a URI for a plain user name.
  return kind == AlternativeName::uri ? name.contains(':') && name.front() != ':' : !name.contains(':');
}

}  // namespace

std::optional<std::string> subject_text(std::string_view der) {
  if (der.size() > kSubjectBytesMax) return std::nullopt;
  const auto name = take_element(der, kSequence);
  if (!name || !der.empty()) return std::nullopt;
  std::vector<std::string> parts;
  for (std::string_view rest = name->content; !rest.empty();) {
    const auto part = take_element(rest, kSet);
    parts.push_back(part ? part_text(part->content) : std::string());
    if (parts.back().empty()) return std::nullopt;
  }
  std::string text;
  for (auto part = parts.rbegin(); part != parts.rend(); ++part) text += (text.empty() ? "" : ",") + *part;
  if (!is_text(text)) return std::nullopt;
  return text;
}

std::optional<std::vector<std::string>> alternative_names(std::string_view der, AlternativeName kind) {
  std::vector<std::string> names;
  if (der.empty()) return names;
  const auto all = take_element(der, kSequence);
  if (!all || !der.empty()) return std::nullopt;
  for (std::string_view rest = all->content; !rest.empty();) {
    const auto name = take_element(rest);
    if (!name) return std::nullopt;
    if (name->type != static_cast<unsigned char>(kind)) continue;
    if (!is_well_formed(name->content, kind)) return std::nullopt;
    names.push_back(kind == AlternativeName::dns ? lower_case(name->content) : std::string(name->content));
  }
  return names;
}

}  // namespace esc::auth
