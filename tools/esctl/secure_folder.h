// The directory of esctl secure: keys, certificates and settings, for their owner only. What is there is
// never written over, unless somebody asks for that by name.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "esc/base/result.h"

namespace esc::esctl {

[[nodiscard]] Result<std::string> read_whole_file(const std::string& path);

class SecureFolder {
 public:
  // Makes it where it is missing. Who came by sudo owns it all the same, and can copy it to the nodes.
  [[nodiscard]] static Result<SecureFolder> open(const std::string& path);

  [[nodiscard]] const std::string& path() const { return path_; }
  [[nodiscard]] bool has(const std::string& name) const;
  [[nodiscard]] Result<std::string> read(const std::string& name) const;
  // Errc::already_exists: it is there, and stays. In both functions `name` may begin with a directory.
  [[nodiscard]] Status add(const std::string& name, std::string_view text) const;
  // At once: who reads meanwhile sees the old text or the new one.
  [[nodiscard]] Status replace(const std::string& name, std::string_view text) const;
  void remove(const std::string& name) const;

 private:
  explicit SecureFolder(std::string path) : path_(std::move(path)) {}
  std::string path_;
};

}  // namespace esc::esctl
