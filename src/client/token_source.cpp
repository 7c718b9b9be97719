#include "token_source.h"

#include <algorithm>

#include "esc/base/saved_text.h"
#include "esc/base/text.h"
#include "esc/client/small_file.h"

namespace esc::client {
namespace {

constexpr auto kTokenRetryPause = std::chrono::seconds(1);
constexpr auto kTokenExpiryMargin = std::chrono::seconds(2);

std::string path_of_file_url(std::string_view url) {
  url.remove_prefix(std::string_view(url.starts_with("file://localhost/") ? "file://localhost"
                                     : url.starts_with("file://")         ? "file://"
                                                                          : "file:")
                        .size());
  return percent_decoded(url).value_or(std::string(url));
}

Result<std::string> read_token_file(std::string_view url) {
  const auto bytes = read_small_file(path_of_file_url(url));
  if (!bytes) return std::unexpected(bytes.error());
  const auto text = decode_saved_text(*bytes);
  if (!text) return fail(Errc::invalid_argument, text.error());
  return std::string(strip_blanks(*text));
}

}  // namespace

Result<std::string> TokenSource::cached_token(Deadline deadline, const std::stop_token& stop) {
  const std::lock_guard request_lock(request_mutex_);
  std::unique_lock lock(mutex_);
  const Deadline now = Deadline::clock::now();
  if (now < refresh_at_) return token_;
  // If the old token can still be used, half of the time is kept for that.
  const auto timeout = (deadline - now) / (now < usable_until_ ? 2 : 1);
  lock.unlock();
  auto fresh = request_token(endpoint_, std::chrono::ceil<std::chrono::milliseconds>(timeout), stop);
  lock.lock();
  if (fresh) {
    token_ = std::move(fresh->value);
    refresh_at_ = now + fresh->lifetime / 2;
    usable_until_ = now + fresh->lifetime - kTokenExpiryMargin;
  } else {
    if (Deadline::clock::now() >= usable_until_) return std::unexpected(fresh.error());
    refresh_at_ = Deadline::clock::now() + kTokenRetryPause;
  }
  return token_;
}

void TokenSource::refresh_by(Deadline time) {
  const std::lock_guard lock(mutex_);
  refresh_at_ = std::min(refresh_at_, time);
}

Result<std::string> TokenSource::initial_response(Deadline deadline, const std::stop_token& stop) {
  const auto failed = [&](const std::string& cause) {
    return fail(Errc::invalid_argument, shown(endpoint_.url) + ": " + cause);
  };
  const auto token =
      endpoint_.url.starts_with("file:") ? read_token_file(endpoint_.url) : cached_token(deadline, stop);
  if (!token) return failed(token.error().message);
  if (token->empty() || std::ranges::any_of(*token, [](char c) { return c <= ' ' || c > '~' || c == '"'; }))
    return failed("expected only the token, on one line");
  std::string message = "n,,\1auth=Bearer " + *token + '\1';
  for (const auto& [name, value] : extensions_) message.append(name).append("=").append(value).append("\1");
  return message + '\1';
}

}  // namespace esc::client
