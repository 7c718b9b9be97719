// A libcurl easy handle that is configured for one request, with the memory that the handle refers to.
#pragma once

#include <curl/curl.h>

#include <array>
#include <memory>
#include <string>

#include "esc/ops/http_client.h"

namespace esc::ops {

class CurlRequest {
 public:
  CurlRequest(const HttpClientOptions& options, HttpRequest request);
  CurlRequest(const CurlRequest&) = delete;
  CurlRequest& operator=(const CurlRequest&) = delete;

  template <class Value>
  void set(CURLoption option, Value value) {
    if (setup_ == CURLE_OK) setup_ = curl_easy_setopt(handle_.get(), option, value);
  }
  // The first error of the constructor or of set(). The request must not be sent after an error.
  [[nodiscard]] CURLcode setup_result() const { return setup_; }
  [[nodiscard]] CURL* handle() const { return handle_.get(); }
  // Takes the response of a transfer that has ended with `code`.
  [[nodiscard]] Result<HttpResponse> take_response(CURLcode code);

 private:
  struct Free {
    void operator()(CURL* handle) const { curl_easy_cleanup(handle); }
    void operator()(curl_slist* list) const { curl_slist_free_all(list); }
  };

  void set_server(const HttpClientOptions& options);
  void set_route(const HttpsRoute& route);
  void set_method();
  void set_headers(const std::string& authority);
  void add_header(const std::string& line);
  static std::size_t on_header(char* data, std::size_t, std::size_t bytes, void* self) noexcept;
  static std::size_t on_body(char* data, std::size_t, std::size_t bytes, void* self) noexcept;

  const HttpRequest request_;
  const std::size_t body_bytes_max_;
  const NodeKey node_key_;
  const pki::Certificates cas_;
  std::unique_ptr<curl_slist, Free> headers_;
  std::array<char, CURL_ERROR_SIZE> error_text_{};
  std::size_t header_bytes_ = 0;
  bool header_complete_ = false;
  std::string body_;
  bool too_large_ = false;
  CURLcode setup_ = CURLE_OK;
  std::unique_ptr<CURL, Free> handle_;  // last, because it refers to the other members
};

}  // namespace esc::ops
