// Subjects of certificates, put together by hand.
#pragma once

#include <string>
#include <string_view>

#include "esc/base/assert.h"

namespace esc::auth::test {

inline constexpr std::string_view kCommonName("\x55\x04\x03", 3);
inline constexpr std::string_view kOrganization("\x55\x04\x0a", 3);
inline constexpr std::string_view kSerialNumber("\x55\x04\x05", 3);
inline constexpr std::string_view kDomainComponent("\x09\x92\x26\x89\x93\xf2\x2c\x64\x01\x19", 10);

inline constexpr char kUtf8 = 0x0c;
inline constexpr char kAscii = 0x16;

inline std::string der(char type, std::string_view content) {
  ESC_ASSERT(content.size() < 256);
  std::string text(1, type);
  if (content.size() >= 128) text += static_cast<char>(0x81);
  text += static_cast<char>(content.size());
  return text.append(content);
}
inline std::string attribute(std::string_view id, std::string_view value, char type = kUtf8) {
  return der(0x30, der(0x06, id) + der(type, value));
}
// A part of one attribute, or of several.
inline std::string part(const std::string& attributes) {
  return der(0x31, attributes);
}
inline std::string subject(const std::string& parts) {
  return der(0x30, parts);
}
inline std::string subject_of(std::string_view common_name) {
  return subject(part(attribute(kCommonName, common_name)));
}

inline std::string dns_name(std::string_view name) {
  return der(static_cast<char>(0x82), name);
}
inline std::string uri_name(std::string_view name) {
  return der(static_cast<char>(0x86), name);
}
// Returns the value of a subjectAltName extension.
inline std::string alternatives(const std::string& names) {
  return der(0x30, names);
}

}  // namespace esc::auth::test
