// A type-erased Kafka request and its response. The coroutines that send and retry requests use this
// interface, so they are compiled once instead of once for each API.
#pragma once

#include <cstdint>
#include <functional>
#include <utility>

#include "esc/client/reply.h"
#include "esc/client/request_tracker.h"

namespace esc::async_client {

class KafkaCall {
 public:
  KafkaCall(const KafkaCall&) = delete;
  KafkaCall& operator=(const KafkaCall&) = delete;

  [[nodiscard]] virtual wire::ApiKey api() const = 0;
  // Returns an empty view if the request does not fit into the buffer.
  [[nodiscard]] virtual ByteView encode(client::RequestTracker& dialogue, ByteSpan buffer,
                                        std::int16_t version) const = 0;
  // Returns false if the response is malformed.
  [[nodiscard]] virtual bool decode(ByteView body, std::int16_t version) = 0;
  // Returns the error code of the response that was decoded last.
  [[nodiscard]] virtual wire::ErrorCode error_code() const = 0;

 protected:
  KafkaCall() = default;
  ~KafkaCall() = default;
};

template <class Request, class Response>
class TypedKafkaCall final : public KafkaCall {
 public:
  static_assert(Request::kApi == Response::kApi);
  using CodeOf = std::function<wire::ErrorCode(const Response&)>;

  // The request must outlive this object. If `code_of` is null, error_code() always returns `none`.
  explicit TypedKafkaCall(const Request& request, CodeOf code_of = nullptr)
      : request_(request), code_of_(std::move(code_of)) {}

  [[nodiscard]] wire::ApiKey api() const override { return Request::kApi; }
  [[nodiscard]] ByteView encode(client::RequestTracker& dialogue, ByteSpan buffer,
                                std::int16_t version) const override {
    return dialogue.ask(buffer, request_, version);
  }
  [[nodiscard]] bool decode(ByteView body, std::int16_t version) override {
    reply = client::Reply<Response>(body, version);
    return static_cast<bool>(reply);
  }
  [[nodiscard]] wire::ErrorCode error_code() const override {
    return code_of_ ? code_of_(reply.message) : wire::ErrorCode::none;
  }

  client::Reply<Response> reply;

 private:
  const Request& request_;
  CodeOf code_of_;
};

}  // namespace esc::async_client
