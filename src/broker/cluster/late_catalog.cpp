#include "late_catalog.h"

#include <algorithm>
#include <memory>

#include "../core/waiting_calls.h"
#include "../handlers.h"
#include "../requests/connection.h"
#include "client_address.h"
#include "elsewhere.h"
#include "esc/broker/services.h"

namespace esc::broker {
namespace {

constexpr Nanos kQuestionAgainAfter = 250 * kMillisecond;

// The client has hung up, or his login has ended while the request waited.
bool is_gone(const Request& request) {
  return request.connection == nullptr || request.connection->login().over;
}

}  // namespace

LateCatalog::~LateCatalog() {
  while (!questions_.empty()) delete static_cast<Question*>(&questions_.pop_front());
}

bool LateCatalog::holds_up(const Request& request) const {
  const wire::ApiKey api = request.header.api->key;
  if (comes_before_login(api)) return false;  // the handlers know when they need the users
  return !knows_client(context_, request) ||
         ((!context_.cluster().current() || !waiting_.empty()) && asks_for_topics(api));
}

void LateCatalog::hold(Request& request) {
  if (!desk_.detach_frame(request)) return;
  // Another node would name the addresses of the first listener, and does not know who asks. It may not
  // enforce ACLs either, because its configuration file can differ.
  if (asks_where(request.header.api->key) && came_first_way(request) && knows_client(context_, request) &&
      context_.options().rights != RightsMode::on)
    return pass_on(request);
  waiting_.push_back(&request);
}

std::uint32_t LateCatalog::do_work(Nanos now) {
  std::uint32_t work = look_again(questions_, [&](Call& call) {
    const bool over = is_over(static_cast<Question&>(call), now);
    if (over) context_.router().reply(call);
    return over;
  });
  while (!waiting_.empty()) {
    Request& request = *waiting_.front();
    const bool gone = is_gone(request);
    const bool known = context_.cluster().current() && knows_client(context_, request);
    if (!gone && !known && !context_.shutting_down() && now - request.started < kPatience) break;
    waiting_.pop_front();
    ++work;
    if (known && !gone) {
      run_handler(*request.broker, request);
    } else {
      send_elsewhere(context_, desk_, request);
    }
  }
  return work;
}

// --- passed on ------------------------------------------------------------------------------------------

void LateCatalog::pass_on(Request& request) {
  auto question = std::make_unique<Question>();
  question->request = &request;
  question->frame.assign(request.frame.begin(), request.frame.end());
  question->deadline = request.started + kPatience;
  question->target = context_.router().core_of(GroupId(0));
  question->run = [](Call& base, Broker& target) {
    LateCatalog& there = target.late_catalog();
    static_cast<Question&>(base).tag = ++there.last_tag_;
    there.questions_.push_back(base);
  };
  question->done = [](Call& base, Broker& origin) {
    const std::unique_ptr<Question> owned(&static_cast<Question&>(base));
    origin.late_catalog().take_answer(*owned);
  };
  context_.router().send(*question.release());
}

// True: there is an answer, or none to wait for.
bool LateCatalog::is_over(Question& question, Nanos now) {
  if (!question.answer.empty() || context_.cluster().current() || context_.shutting_down() ||
      now >= question.deadline)
    return true;
  if (now < question.ask_again_at) return false;
  const peer::Service service{.kind = kServiceQuestion, .tag = question.tag};
  const NodeId node = whom_to_ask(question.asked);
  if (node != NodeId(0) && context_.group(GroupId(0))->send_service(node, service, question.frame)) {
    question.ask_again_at = now + kQuestionAgainAfter;
    ++question.asked;
  }
  return false;
}

// 0: nobody.
NodeId LateCatalog::whom_to_ask(std::size_t asked) const {
  const replica::Group& group = *context_.group(GroupId(0));
  const NodeId here = context_.options().node;
  if (group.leader() != NodeId(0)) return group.leader() == here ? NodeId(0) : group.leader();
  std::vector<NodeId> linked;
  for (const NodeView& node : context_.cluster().nodes()) {
    if (node.record.node != here && group.linked(node.record.node)) linked.push_back(node.record.node);
  }
  return linked.empty() ? NodeId(0) : linked[asked % linked.size()];
}

void LateCatalog::take_answer(Question& question) {
  Request& request = *question.request;
  const bool any = !question.answer.empty() && !is_gone(request) && knows_client(context_, request);
  const ByteSpan room = any ? request.answer.next_buffer(question.answer.size()) : ByteSpan();
  if (room.empty()) {  // the next turn ends its wait, or goes on with it
    waiting_.push_back(&request);
    return;
  }
  std::ranges::copy(question.answer, room.begin());
  if (!request.answer.add_piece(room.first(question.answer.size())))
    return desk_.protocol_error(request, "no memory for the response");
  desk_.release_frame(request);
  request.memory.release();
  desk_.complete(request);
}

void LateCatalog::on_service(NodeId from, peer::Service service, ByteView payload) {
  if (service.kind == kServiceQuestion) return answer_for(from, service.tag, payload);
  questions_.for_each([&](Call& call) {
    auto& question = static_cast<Question&>(call);
    if (question.tag == service.tag) question.answer.assign(payload.begin(), payload.end());
  });
}

// --- at the leader --------------------------------------------------------------------------------------

void LateCatalog::answer_for(NodeId from, std::uint64_t tag, ByteView frame) {
  const auto header = wire::parse_request(frame);
  if (!context_.cluster().current() || !header || !asks_where(header->api->key)) return;
  // Whose question it is, only the other node knows: it answers once it knows the rules as well.
  if (context_.options().rights == RightsMode::on) return;
  const ByteSpan copy = desk_.request_pool().allocate(frame.size());
  Request* const request = copy.empty() ? nullptr : desk_.new_request();
  if (request == nullptr) {
    if (!copy.empty()) desk_.request_pool().free(copy);
    return;
  }
  std::ranges::copy(frame, copy.begin());
  request->assembled = copy;
  request->frame = ByteView(copy).first(frame.size());
  request->frame_bytes = static_cast<std::uint32_t>(frame.size());
  request->pass_back = [](Broker& broker, Request& answered) { broker.late_catalog().pass_back(answered); };
  request->for_node = from;
  request->for_tag = tag;
  desk_.dispatch(*request);
}

void LateCatalog::pass_back(const Request& request) {
  std::vector<std::byte> answer;
  for (const struct iovec& piece : request.answer.pieces()) {
    const auto* const bytes = static_cast<const std::byte*>(piece.iov_base);
    answer.insert(answer.end(), bytes, bytes + piece.iov_len);
  }
  if (answer.empty()) return;  // it could not be answered
  const peer::Service service{.kind = kServiceAnswer, .tag = request.for_tag};
  static_cast<void>(context_.group(GroupId(0))->send_service(request.for_node, service, answer));
}

}  // namespace esc::broker
