#include "config_value.h"

#include <fmt/format.h>

#include "esc/app/config.h"

namespace esc::app {

std::string toml_quoted(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') {
      out += '\\';
      out += c;
    } else if (byte < 0x20 || byte == 0x7f) {
      out += fmt::format("\\u{:04X}", static_cast<unsigned>(byte));
    } else {
      out += c;
    }
  }
  return out + '"';
}

Result<HostPort> parse_host_port(std::string_view text) {
  const auto bad = [&](std::string_view why) {
    return fail(
        Errc::invalid_argument,
        fmt::format("{} is not HOST:PORT such as 127.0.0.1:9092 or [::1]:9092 ({})", toml_quoted(text), why));
  };
  auto address = split_host_port(text);
  if (!address) return bad(address.error());
  const std::string& host = address->host;
  if (host.contains(':') && !text.starts_with('[' + host)) return bad("an IPv6 address needs brackets");
  if (host.size() > 255) return bad("the host is longer than 255 characters");
  constexpr std::string_view kAllowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789.-_:%";
  if (host.find_first_not_of(kAllowed) != std::string::npos)
    return bad("the host contains an invalid character");
  return *std::move(address);
}

std::string to_string(const HostPort& address) {
  const bool v6 = address.host.find(':') != std::string::npos;
  return v6 ? fmt::format("[{}]:{}", address.host, address.port)
            : fmt::format("{}:{}", address.host, address.port);
}

}  // namespace esc::app
