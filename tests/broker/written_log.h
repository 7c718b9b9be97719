// A logger for tests, and the text that it has written.
#pragma once

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <string>

#include "esc/obs/log.h"

namespace esc::broker::test {

struct Written {
  explicit Written(obs::LogLevel level = obs::LogLevel::error)
      : fd(::memfd_create("log", 0)), logger({.level = level, .fd = fd}) {}
  ~Written() { ::close(fd); }
  Written(const Written&) = delete;
  Written& operator=(const Written&) = delete;

  [[nodiscard]] std::string text() const {
    std::string all(static_cast<std::size_t>(::lseek(fd, 0, SEEK_END)), '\0');
    EXPECT_EQ(::pread(fd, all.data(), all.size(), 0), static_cast<ssize_t>(all.size()));
    return all;
  }
  [[nodiscard]] std::size_t count(std::string_view words) const {
    const std::string all = text();
    std::size_t found = 0;
    for (std::size_t at = all.find(words); at != std::string::npos; at = all.find(words, at + 1)) ++found;
    return found;
  }

  int fd;
  obs::Logger logger;
};

}  // namespace esc::broker::test
