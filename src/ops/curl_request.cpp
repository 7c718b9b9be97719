#include "curl_request.h"

#include <openssl/ssl.h>
#include <strings.h>

#include <algorithm>
#include <new>
#include <string_view>
#include <system_error>
#include <utility>

#include "esc/tls/link_keys.h"

namespace esc::ops {
namespace {

constexpr std::size_t kResponseHeaderBytesMax = 8 * kKiB;

// Initializes libcurl on first use. The static variable makes this thread-safe.
CURL* new_curl_handle() {
  static const CURLcode initialised = curl_global_init(CURL_GLOBAL_DEFAULT);
  return initialised == CURLE_OK ? curl_easy_init() : nullptr;
}

// libcurl would write the session keys to the file named by SSLKEYLOGFILE.
CURLcode disable_key_log(CURL*, void* context, void*) {
  SSL_CTX_set_keylog_callback(static_cast<SSL_CTX*>(context), nullptr);
  return CURLE_OK;
}

// OpenSSL's default paths follow SSL_CERT_FILE and SSL_CERT_DIR, which libcurl's own paths do not.
CURLcode trust_default_cas(CURL* handle, void* context, void*) {
  if (SSL_CTX_set_default_verify_paths(static_cast<SSL_CTX*>(context)) != 1) return CURLE_SSL_CACERT_BADFILE;
  return disable_key_log(handle, context, nullptr);
}

// Each certificate is a trust anchor, even if it is not a root.
CURLcode trust_given_cas(CURL* handle, void* context, void* cas) {
  X509_STORE* const store = SSL_CTX_get_cert_store(static_cast<SSL_CTX*>(context));
  X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
  for (const pki::Certificate& ca : *static_cast<const pki::Certificates*>(cas))
    if (X509_STORE_add_cert(store, ca.get()) != 1) return CURLE_SSL_CACERT_BADFILE;
  return disable_key_log(handle, context, nullptr);
}

CURLcode offer_node_key(CURL* handle, void* context, void* node_key) {
  const NodeKey& key = *static_cast<const NodeKey*>(node_key);
  if (!key.keys->offer_in(static_cast<SSL_CTX*>(context), key.previous)) return CURLE_SSL_CIPHER;
  return disable_key_log(handle, context, nullptr);
}

// These headers describe the connection or the framing of the body, so the client does not copy them.
bool is_set_by_client(const std::string& name) {
  constexpr std::array kNames = {"Host", "Connection", "Content-Length", "Transfer-Encoding", "Expect"};
  return std::ranges::any_of(kNames, [&](const char* own) { return ::strcasecmp(name.c_str(), own) == 0; });
}

}  // namespace

CurlRequest::CurlRequest(const HttpClientOptions& options, HttpRequest request)
    : request_(std::move(request)),
      body_bytes_max_(options.body_bytes_max),
      node_key_(options.node_key),
      cas_(options.route.cas),
      handle_(new_curl_handle()) {
  if (handle_ == nullptr) setup_ = CURLE_FAILED_INIT;
  set(CURLOPT_ERRORBUFFER, error_text_.data());
  set(CURLOPT_NOSIGNAL, 1L);
  // Without this option, the end of a transfer blocks until its name lookup has returned.
  set(CURLOPT_QUICK_EXIT, 1L);
  set(CURLOPT_HTTP_VERSION, long{CURL_HTTP_VERSION_1_1});
  set(CURLOPT_FORBID_REUSE, 1L);
  set(CURLOPT_MAXFILESIZE_LARGE, static_cast<curl_off_t>(body_bytes_max_));
  set(CURLOPT_HEADERFUNCTION, &on_header);
  set(CURLOPT_HEADERDATA, this);
  set(CURLOPT_WRITEFUNCTION, &on_body);
  set(CURLOPT_WRITEDATA, this);
  set_server(options);
  set_method();
  set_headers(options.authority);
}

void CurlRequest::set_server(const HttpClientOptions& options) {
  // With one of these characters, the URL would name another host than the authority does.
  if (options.authority.find_first_of("/\\?#@") != std::string::npos) setup_ = CURLE_URL_MALFORMAT;
  const std::string scheme = options.security == HttpSecurity::plaintext ? "http" : "https";
  set(CURLOPT_URL, (scheme + "://" + options.authority + "/").c_str());
  set(CURLOPT_REQUEST_TARGET, request_.target.c_str());  // libcurl would normalize a path in the URL
  set(CURLOPT_PROTOCOLS_STR, scheme.c_str());
  set(CURLOPT_PROXY, "");  // overrides the environment
  const bool verifies = options.security == HttpSecurity::verified_tls;
  set(CURLOPT_SSL_VERIFYPEER, verifies ? 1L : 0L);
  set(CURLOPT_SSL_VERIFYHOST, verifies ? 2L : 0L);
  set(CURLOPT_SSL_OPTIONS, long{CURLSSLOPT_NO_PARTIALCHAIN});  // a chain must end at a root, as in OpenSSL
  set(CURLOPT_CAINFO, static_cast<const char*>(nullptr));
  set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  set(CURLOPT_SSL_CTX_FUNCTION, verifies ? &trust_default_cas : &disable_key_log);
  if (verifies) set_route(options.route);
  if (options.security != HttpSecurity::node_key) return;
  set(CURLOPT_SSL_CTX_FUNCTION, &offer_node_key);
  set(CURLOPT_SSL_CTX_DATA, &node_key_);
}

void CurlRequest::set_route(const HttpsRoute& route) {
  set(CURLOPT_PROXY, route.proxy.c_str());
  set(CURLOPT_NOPROXY, "");  // overrides the environment
  set(CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L);
  if (const std::size_t colon = route.proxy_credentials.find(':'); colon != std::string::npos) {
    set(CURLOPT_PROXYUSERNAME, route.proxy_credentials.substr(0, colon).c_str());
    set(CURLOPT_PROXYPASSWORD, route.proxy_credentials.substr(colon + 1).c_str());
  }
  if (cas_.empty()) return;
  set(CURLOPT_SSL_CTX_FUNCTION, &trust_given_cas);
  set(CURLOPT_SSL_CTX_DATA, &cas_);
}

void CurlRequest::set_method() {
  const std::string& method = request_.method;
  if (method == "HEAD") return set(CURLOPT_NOBODY, 1L);
  set(CURLOPT_CUSTOMREQUEST, method.c_str());
  if (request_.body.empty() && method != "POST" && method != "PUT") return;
  set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request_.body.size()));
  set(CURLOPT_POSTFIELDS, request_.body.data());
}

// In libcurl's list, "Name;" is a header with an empty value and "Name:" suppresses a default header.
void CurlRequest::set_headers(const std::string& authority) {
  add_header("Host: " + authority);
  for (const HttpField& field : request_.fields) {
    if (is_set_by_client(field.name)) continue;
    add_header(field.value.empty() ? field.name + ";" : field.name + ": " + field.value);
  }
  for (const char* line : {"Connection: close", "Accept:", "Content-Type:", "Expect:"}) add_header(line);
  set(CURLOPT_HTTPHEADER, headers_.get());
}

void CurlRequest::add_header(const std::string& line) {
  if (setup_ != CURLE_OK) return;
  curl_slist* const list = curl_slist_append(headers_.get(), line.c_str());
  if (list == nullptr) setup_ = CURLE_OUT_OF_MEMORY;
  if (headers_ == nullptr) headers_.reset(list);
}

std::size_t CurlRequest::on_header(char* data, std::size_t, std::size_t bytes, void* self) noexcept {
  auto& request = *static_cast<CurlRequest*>(self);
  const std::string_view line(data, bytes);
  if (line.starts_with("HTTP/")) request.header_complete_ = false;  // an interim response may precede it
  if (line == "\r\n") request.header_complete_ = true;
  request.header_bytes_ += bytes;
  request.too_large_ = request.header_bytes_ > kResponseHeaderBytesMax;
  return request.too_large_ ? CURL_WRITEFUNC_ERROR : bytes;
}

// CURLOPT_MAXFILESIZE_LARGE covers only responses that announce their length.
std::size_t CurlRequest::on_body(char* data, std::size_t, std::size_t bytes, void* self) noexcept {
  auto& request = *static_cast<CurlRequest*>(self);
  request.too_large_ = bytes > request.body_bytes_max_ - request.body_.size();
  if (request.too_large_) return CURL_WRITEFUNC_ERROR;
  try {
    request.body_.append(data, bytes);
  } catch (const std::bad_alloc&) {
    return CURL_WRITEFUNC_ERROR;  // an exception must not pass through libcurl
  }
  return bytes;
}

Result<HttpResponse> CurlRequest::take_response(CURLcode code) {
  if (too_large_ || code == CURLE_FILESIZE_EXCEEDED)
    return fail(Errc::too_large, "the response is too large");
  if (code == CURLE_URL_MALFORMAT) return fail(Errc::invalid_argument, "the host or the port is invalid");
  // libcurl's text for the next two errors has the elapsed time, but callers log each distinct message once.
  if (code == CURLE_OPERATION_TIMEDOUT) return fail(Errc::timeout, "the request timed out");
  if (code == CURLE_COULDNT_CONNECT) {
    long cause = 0;
    (void)curl_easy_getinfo(handle(), CURLINFO_OS_ERRNO, &cause);
    if (cause == 0) return fail(Errc::closed, curl_easy_strerror(code));
    return fail(Errc::closed, std::generic_category().message(static_cast<int>(cause)));
  }
  if (code != CURLE_OK)
    return fail(Errc::closed, error_text_[0] != '\0' ? error_text_.data() : curl_easy_strerror(code));
  // libcurl reports success if the connection ends within the header.
  if (!header_complete_) return fail(Errc::closed, "the response is incomplete");
  long status = 0;
  const char* type = nullptr;
  (void)curl_easy_getinfo(handle(), CURLINFO_RESPONSE_CODE, &status);
  (void)curl_easy_getinfo(handle(), CURLINFO_CONTENT_TYPE, &type);
  return HttpResponse{.status = static_cast<unsigned>(status),
                      .content_type = type == nullptr ? "" : type,
                      .body = std::move(body_)};
}

}  // namespace esc::ops
