// Owning pointers to OpenSSL's objects, and this module's errors.
#pragma once

#include <openssl/err.h>

#include <memory>
#include <string>
#include <string_view>

#include "esc/base/text.h"
#include "esc/pki/key_store.h"

namespace esc::pki {

template <class T, class Free>
[[nodiscard]] std::unique_ptr<T, Free> own(T* object, Free release) {
  return {object, release};
}

// Calls one of OpenSSL's d2i functions and removes the decoded prefix from `bytes`. Returns null if decoding
// fails.
template <class T>
[[nodiscard]] T* take_der(T* (*decode)(T**, const unsigned char**, long), std::string_view& bytes) {
  if (bytes.empty()) return nullptr;
  const auto* const begin = reinterpret_cast<const unsigned char*>(bytes.data());
  const unsigned char* end = begin;
  T* const object = decode(nullptr, &end, static_cast<long>(bytes.size()));
  if (object != nullptr) bytes.remove_prefix(static_cast<std::size_t>(end - begin));
  return object;
}

[[nodiscard]] inline std::unexpected<Error> reject(const KeyStore& store, const std::string& problem) {
  ERR_clear_error();
  return fail(Errc::invalid_argument, shown(store.name) + " " + problem);
}

[[nodiscard]] inline std::unexpected<Error> reject_damaged(const KeyStore& store) {
  return reject(store, "is damaged or incomplete");
}

[[nodiscard]] inline std::unexpected<Error> reject_password(const KeyStore& store) {
  const bool missing = store.password.empty() && store.key_password.empty();
  return reject(
      store, (missing ? "is protected by a password: set " : "cannot be decrypted: check the password in ") +
                 store.password_setting);
}

}  // namespace esc::pki
