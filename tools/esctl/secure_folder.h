// The working directory of `esctl secure`, with keys, certificates and settings that only its owner can read.
// Only replace() overwrites an existing file.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "esc/base/result.h"

namespace esc::esctl {

// Creates a file with mode 0600, or fails with Errc::already_exists. Under sudo, the invoking user becomes
// the owner. The function removes the file if it cannot write all of it.
[[nodiscard]] Status write_private_file(const std::string& path, std::string_view text);

class SecureFolder {
 public:
  // Creates the directory if it is missing. Under sudo, the invoking user becomes the owner, and can
  // therefore copy the files to the nodes.
  [[nodiscard]] static Result<SecureFolder> open(const std::string& path);

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] bool has(const std::string& name) const;
  [[nodiscard]] Result<std::string> read(const std::string& name) const;
  // Creates a file, or fails with Errc::already_exists. Here and in replace(), `name` may include a
  // subdirectory.
  [[nodiscard]] Status add(const std::string& name, std::string_view text) const;
  // Replaces a file atomically.
  [[nodiscard]] Status replace(const std::string& name, std::string_view text) const;
  void remove(const std::string& name) const;

 private:
  explicit SecureFolder(std::string path) : path_(std::move(path)) {}
  std::string path_;
};

}  // namespace esc::esctl
