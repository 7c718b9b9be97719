#include "token_endpoint.h"

#include <curl/curl.h>
#include <dlfcn.h>
#include <openssl/ssl.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <nlohmann/json.hpp>

#include "esc/base/text.h"
#include "tls_files.h"

namespace esc::client {
namespace {

constexpr std::size_t kTokenResponseBytesMax = 256 * kKiB;
constexpr std::size_t kIssuerErrorBytesShown = 300;
constexpr std::uint64_t kTokenSecondsDefault = 60;  // expires_in is optional
constexpr std::uint64_t kTokenSecondsMax = 86'400;

// libcurl is loaded on first use, because linking it would slow every start of esctl.
struct CurlLibrary {
  CurlLibrary() {
    void* const library = ::dlopen("libcurl.so.4", RTLD_NOW | RTLD_LOCAL);
    const auto find = [library]<class Function>(Function& function, const char* name) {
      function = reinterpret_cast<Function>(::dlsym(library, name));
      return function != nullptr;
    };
    loaded = library != nullptr && find(init, "curl_easy_init") && find(set, "curl_easy_setopt") &&
             find(perform, "curl_easy_perform") && find(get, "curl_easy_getinfo") &&
             find(cleanup, "curl_easy_cleanup");
  }

  decltype(&curl_easy_init) init = nullptr;
  decltype(&curl_easy_setopt) set = nullptr;
  decltype(&curl_easy_perform) perform = nullptr;
  decltype(&curl_easy_getinfo) get = nullptr;
  decltype(&curl_easy_cleanup) cleanup = nullptr;
  bool loaded = false;
};

struct TokenTransfer {
  const TokenEndpoint& endpoint;
  std::stop_token stop;
  long status = 0;
  std::string body{};
  std::string error{};  // from a callback
};

std::size_t append_token_response(char* bytes, std::size_t, std::size_t count, void* context) {
  auto& transfer = *static_cast<TokenTransfer*>(context);
  transfer.body.append(bytes, count);
  if (transfer.body.size() <= kTokenResponseBytesMax) return count;
  transfer.error = "the response is longer than 256 KiB: check the URL";
  return 0;
}

// libcurl calls this function at least once a second, and ends the transfer if the result is not zero.
int is_token_transfer_stopped(void* context, curl_off_t, curl_off_t, curl_off_t, curl_off_t) {
  return static_cast<TokenTransfer*>(context)->stop.stop_requested() ? 1 : 0;
}

CURLcode trust_issuer(CURL*, void* tls, void* context) {
  auto& transfer = *static_cast<TokenTransfer*>(context);
  SSL_CTX_set_keylog_callback(static_cast<SSL_CTX*>(tls), nullptr);  // ignores SSLKEYLOGFILE
  const Status status = load_trust_store(static_cast<SSL_CTX*>(tls), transfer.endpoint.trust_store,
                                         transfer.endpoint.trust_store_password);
  if (status) return CURLE_OK;
  transfer.error = status.error().message;
  return CURLE_SSL_CACERT_BADFILE;
}

std::string form_encoded(std::string_view text) {
  std::string encoded;
  for (const char c : text) {
    if (std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("-._*").contains(c)) {
      encoded.push_back(c);
    } else {
      encoded.append("%").append(in_hex({&c, 1}));
    }
  }
  return encoded;
}

Status post_credentials(TokenTransfer& transfer, std::chrono::milliseconds timeout) {
  static const CurlLibrary curl;
  if (!curl.loaded) return fail(Errc::unsupported, "libcurl.so.4 cannot be loaded: install libcurl");
  const TokenEndpoint& endpoint = transfer.endpoint;
  std::string form = "grant_type=client_credentials";
  if (!endpoint.scope.empty()) form.append("&scope=").append(form_encoded(endpoint.scope));
  std::array<char, CURL_ERROR_SIZE> reason{};
  const std::unique_ptr<CURL, decltype(curl.cleanup)> handle(curl.init(), curl.cleanup);
  CURLcode code = handle == nullptr ? CURLE_FAILED_INIT : CURLE_OK;
  const auto set = [&](CURLoption option, auto value) {
    if (code == CURLE_OK) code = curl.set(handle.get(), option, value);
  };
  const auto credential = [&](const std::string& text) {
    return endpoint.encodes_credentials ? form_encoded(text) : text;
  };
  set(CURLOPT_ERRORBUFFER, reason.data());
  set(CURLOPT_URL, endpoint.url.c_str());
  set(CURLOPT_PROTOCOLS_STR, "http,https");
  set(CURLOPT_PROXY, "");  // overrides the environment
  set(CURLOPT_NOSIGNAL, 1L);
  set(CURLOPT_QUICK_EXIT, 1L);  // a timeout does not wait for the name lookup
  set(CURLOPT_TIMEOUT_MS, std::max<long>(timeout.count(), 1));
  set(CURLOPT_USERAGENT, "eventstreamcore");
  set(CURLOPT_USERNAME, credential(endpoint.client_id).c_str());
  set(CURLOPT_PASSWORD, credential(endpoint.client_secret).c_str());
  set(CURLOPT_POSTFIELDS, form.c_str());
  set(CURLOPT_CAINFO, static_cast<const char*>(nullptr));
  set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  set(CURLOPT_SSL_CTX_FUNCTION, &trust_issuer);
  set(CURLOPT_SSL_CTX_DATA, &transfer);
  set(CURLOPT_WRITEFUNCTION, &append_token_response);
  set(CURLOPT_WRITEDATA, &transfer);
  set(CURLOPT_XFERINFOFUNCTION, &is_token_transfer_stopped);
  set(CURLOPT_XFERINFODATA, &transfer);
  set(CURLOPT_NOPROGRESS, 0L);
  if (code == CURLE_OK) code = curl.perform(handle.get());
  if (code == CURLE_OK) code = curl.get(handle.get(), CURLINFO_RESPONSE_CODE, &transfer.status);
  if (code == CURLE_OK) return {};
  std::string message = transfer.error.empty() ? shown(reason.data()) : transfer.error;
  if (message.empty()) message = "libcurl error " + std::to_string(code);
  if (code == CURLE_PEER_FAILED_VERIFICATION)
    message += ". Set https.ca.location to the issuer's CA certificate";
  return fail(Errc::io_error, std::move(message));
}

}  // namespace

Result<AccessToken> request_token(const TokenEndpoint& endpoint, std::chrono::milliseconds timeout,
                                  const std::stop_token& stop) {
  TokenTransfer transfer{endpoint, stop};
  if (const Status status = post_credentials(transfer, timeout); !status)
    return std::unexpected(status.error());
  const auto response = nlohmann::json::parse(transfer.body, nullptr, false);
  const auto text = [&](const char* name) {
    const auto field = response.find(name);
    return field != response.end() && field->is_string() ? field->get<std::string>() : std::string();
  };
  if (transfer.status != 200 && transfer.status != 201) {
    std::string message = "HTTP status " + std::to_string(transfer.status);
    for (const std::string& detail : {text("error"), text("error_description")}) {
      if (!detail.empty()) message.append(": ").append(shown(cut(detail, kIssuerErrorBytesShown)));
    }
    return fail(Errc::invalid_argument, std::move(message));
  }
  if (text("access_token").empty())
    return fail(Errc::corruption, "the response has no access_token: check the URL");
  const auto expiry = response.find("expires_in");
  const std::uint64_t seconds = expiry != response.end() && expiry->is_number_unsigned()
                                    ? expiry->get<std::uint64_t>()
                                    : kTokenSecondsDefault;
  return AccessToken{.value = text("access_token"),
                     .lifetime = std::chrono::seconds(std::min(seconds, kTokenSecondsMax))};
}

}  // namespace esc::client
