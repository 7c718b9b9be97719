#include "esc/base/base64.h"

#include <openssl/evp.h>

#include <algorithm>

namespace esc {

std::string to_base64(std::string_view bytes) {
  std::string text((bytes.size() + 2) / 3 * 4, '\0');
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()),
                  reinterpret_cast<const unsigned char*>(bytes.data()), static_cast<int>(bytes.size()));
  return text;
}

std::optional<std::string> from_base64(std::string_view text) {
  while (text.ends_with('=')) text.remove_suffix(1);
  if (text.size() % 4 == 1 || text.contains('=')) return std::nullopt;
  // OpenSSL needs the standard alphabet and groups of four letters. 'A' stands for zero bits.
  std::string letters(text);
  std::ranges::replace(letters, '-', '+');
  std::ranges::replace(letters, '_', '/');
  letters.resize((text.size() + 3) / 4 * 4, 'A');
  std::string bytes(letters.size() / 4 * 3, '\0');
  const int size = EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()),
                                   reinterpret_cast<const unsigned char*>(letters.data()),
                                   static_cast<int>(letters.size()));
  if (size != std::ssize(bytes)) return std::nullopt;  // OpenSSL skips white space at both ends
  bytes.resize(text.size() * 3 / 4);
  return bytes;
}

}  // namespace esc
