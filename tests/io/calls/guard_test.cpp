// Fails when src/io gains a file or a call that the tests of this directory do not cover.
#include <cctype>
#include <cstdio>

#include "fixtures.h"

namespace esc::io::test {
namespace {

// This program is tests/test_io of the build directory, and __FILE__ is absolute or relative to that
// directory.
std::filesystem::path build_directory() {
  return std::filesystem::read_symlink("/proc/self/exe").parent_path().parent_path();
}
std::filesystem::path calls_directory() {
  return (build_directory() / __FILE__).parent_path();
}

bool has_quoted(const std::string& text, char quote, const std::string& word) {
  return text.contains(quote + word + quote);
}

// These functions make no system call, or only calls whose results the caller cannot act on.
bool needs_no_wrapper(const std::string& name) {
  constexpr std::string_view kNames =
      " bcmp dirfd free freeaddrinfo freeifaddrs gai_strerror getnameinfo gettid htonl htons inet_ntop "
      "inet_pton"
      " io_uring_free_probe io_uring_get_sqe io_uring_queue_exit memchr memcmp memcpy memmove memrchr memset"
      " ntohl ntohs pthread_join pthread_self pthread_setname_np sscanf ";
  return kNames.contains(" " + name + " ") || name.starts_with("pthread_attr_") ||
         name.starts_with("pthread_mutex_") || name.starts_with("str");
}

// The seam's names of the calls in a source text: "::fsync(" is "fsync", "io_uring_prep_fsync(" is "FSYNC".
std::set<std::string> calls_in_source(const std::string& source, const std::string& wrapped) {
  const auto in_name = [](char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '_'; };
  std::set<std::string> found;
  for (std::size_t end = source.find('('); end != std::string::npos; end = source.find('(', end + 1)) {
    std::size_t start = end;
    while (start > 3 && in_name(source[start - 1])) --start;
    std::string name = source.substr(start, end - start);
    const bool global = start > 3 && source.substr(start - 2, 2) == "::" && !in_name(source[start - 3]);
    if (name.starts_with("io_uring_prep_")) {
      name.erase(0, std::strlen("io_uring_prep_"));
      for (char& c : name) c = static_cast<char>(std::toupper(c));
      found.insert(name == "RW" ? "FTRUNCATE" : name);
    } else if ((global || name.starts_with("io_uring_")) &&
               (has_quoted(wrapped, '\'', name) || has_quoted(wrapped, '\'', name + "64"))) {
      found.insert(name);
    }
  }
  for (const char* virtual_time : {"clock_gettime", "usleep"}) found.erase(virtual_time);
  return found;
}

TEST(CallsGuard, each_c_function_that_the_library_imports_is_wrapped) {
  const std::string wrapped = file_text(calls_directory() / "../meson.build");
  const std::string library = build_directory() / "libesc_io.a";
  FILE* const symbols = ::popen(("nm --undefined-only --just-symbols '" + library + "'").c_str(), "r");
  ASSERT_NE(symbols, nullptr);
  int checked = 0;
  for (std::array<char, 4096> line; std::fscanf(symbols, "%4095s", line.data()) == 1;) {
    const std::string name = line.data();
    // Names with a leading underscore belong to C++, the compiler or a sanitizer. A colon ends a file name.
    if (name.starts_with('_') || name.ends_with(':') || needs_no_wrapper(name)) continue;
    ++checked;
    EXPECT_TRUE(has_quoted(wrapped, '\'', name))
        << "src/io calls " << name
        << ": add a wrapper to tests/io/calls and its name to tests/io/meson.build";
  }
  EXPECT_EQ(::pclose(symbols), 0);
  EXPECT_GT(checked, 50);
}

TEST(CallsGuard, the_test_file_of_each_source_file_names_each_of_its_calls) {
  // The tests of a user of these headers cover their calls.
  const std::map<std::string, std::string> users = {
      {"napi_watch", "kernel_loop"}, {"descriptor", "cards"}, {"threads", "name_resolver"}};
  const std::string wrapped = file_text(calls_directory() / "../meson.build");
  int checked = 0;
  for (const auto& entry :
       std::filesystem::recursive_directory_iterator(calls_directory() / "../../../src/io")) {
    if (entry.path().extension() != ".cpp" && entry.path().extension() != ".h") continue;
    const std::string stem = entry.path().stem();
    const std::string test = (users.contains(stem) ? users.at(stem) : stem) + "_test.cpp";
    const std::string test_text = file_text(calls_directory() / test);
    for (const std::string& name : calls_in_source(file_text(entry.path()), wrapped)) {
      ++checked;
      EXPECT_TRUE(has_quoted(test_text, '"', name)) << entry.path().filename() << " uses " << name
                                                    << ", and tests/io/calls/" << test << " does not test it";
    }
  }
  EXPECT_GT(checked, 100);
}

}  // namespace
}  // namespace esc::io::test
