#include "test_node.h"

#include <fmt/format.h>
#include <sys/mman.h>

#include <algorithm>
#include <csignal>
#include <fstream>
#include <iterator>
#include <stdexcept>

#include "../../src/app/config_key.h"
#include "io/peer.h"
#include "topo/machines.h"

namespace esc::app::test {
namespace {

// Returns a socket that is bound to a free port and does not listen.
int bound_socket(int type) {
  const int fd = ::socket(AF_INET, type | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  EXPECT_EQ(::bind(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  const int on = 1;  // lets the node bind the same port
  EXPECT_EQ(::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on), 0);
  return fd;
}

std::uint16_t bound_port(int fd) {
  sockaddr_in address{};
  socklen_t size = sizeof address;
  EXPECT_EQ(::getsockname(fd, reinterpret_cast<sockaddr*>(&address), &size), 0);
  return ntohs(address.sin_port);
}

std::string toml_line(const std::string& path, const std::string& value) {
  const auto key = std::ranges::find(config_keys(), path, &ConfigKey::name);
  const bool bare =
      key != config_keys().end() && (key->type.kind == Kind::boolean || key->type.kind == Kind::count);
  return fmt::format("{} = {}\n", path, bare ? value : toml_quoted(value));
}

}  // namespace

Sandbox::~Sandbox() {
  for (const auto& [number, fd] : sockets_) ::close(fd);
}

int Sandbox::socket(int number) {
  if (!sockets_.contains(number)) sockets_[number] = bound_socket(SOCK_STREAM);
  return sockets_[number];
}

std::uint16_t Sandbox::port(int number) {
  return bound_port(socket(number));
}

std::string Sandbox::expand(std::string text) {
  for (std::size_t at = 0; (at = text.find("{dir}")) != std::string::npos;)
    text.replace(at, 5, directory_.path());
  for (std::size_t at = 0; (at = text.find("{port")) != std::string::npos;)
    text.replace(at, 7, std::to_string(port(text[at + 5] - '0')));
  for (std::size_t at = 0; (at = text.find("{udp}")) != std::string::npos;) {
    if (udp_port_ == 0) {
      const int fd = bound_socket(SOCK_DGRAM);
      udp_port_ = bound_port(fd);
      ::close(fd);
    }
    text.replace(at, 5, std::to_string(udp_port_));
  }
  return text;
}

std::string Sandbox::write(const std::string& name, std::string_view text) const {
  std::ofstream(directory_ / name) << text;
  return directory_ / name;
}

Result<Config> load_settings(Sandbox& sandbox, const Settings& in_file, const Settings& by_option) {
  Settings all = in_file;
  all.insert({{"data_dir", "{dir}/data"},
              {"kafka.listen", "127.0.0.1:0"},
              {"admin.listen", ""},
              {"tuning.cores", "1"},
              {"tuning.pin", "off"},
              {"tuning.idle", "park"},
              {"tuning.memory.frame_arena_bytes", "2MiB"},
              {"tuning.batch.frame_bytes_max", "256KiB"},
              {"tuning.wal.segment_bytes", "1MiB"},
              {"tuning.wal.spare_segments", "1"}});
  std::string toml;
  for (const auto& [key, value] : all) toml += toml_line(key, sandbox.expand(value));

  std::vector<std::string> words = {"escd", "--config", sandbox.write("escd.toml", toml)};
  for (const auto& [key, value] : by_option) words.push_back("--set=" + key + "=" + sandbox.expand(value));
  std::vector<const char*> arguments;
  arguments.reserve(words.size());
  for (const std::string& word : words) arguments.push_back(word.c_str());
  const auto command = parse_command_line(static_cast<int>(arguments.size()), arguments.data());
  if (!command) return fail(Errc::invalid_argument, command.error().text);
  return load_config(command->sources);
}

TestNode::~TestNode() {
  if (parts_ && parts_->control.all_recovered) {
    parts_->control.stop = true;
    while (parts_->node->shards().front()->step()) {
    }
  }
  parts_.reset();
  if (log_fd_ >= 0) ::close(log_fd_);
}

const Config& TestNode::config() const {
  if (!config_) throw std::runtime_error(config_.error().message);
  return *config_;
}

NodeParts& TestNode::parts() {
  if (parts_) return *parts_;
  (void)std::signal(SIGPIPE, SIG_IGN);  // as escd does
  auto plan = topo::plan_placement(topo::make_machine({.cores_per_socket = 8}), placement_request(config()));
  if (!plan) throw std::runtime_error(plan.error().message);
  plan_ = std::move(*plan);
  if (log_fd_ < 0) log_fd_ = ::memfd_create("log", MFD_CLOEXEC);
  if (const Status status = parts_.emplace(config(), plan_, log_fd_).open(); !status) {
    parts_.reset();
    throw std::runtime_error(status.error().message);
  }
  return *parts_;
}

std::string TestNode::log() {
  parts().logger.drain();
  std::ifstream file("/proc/self/fd/" + std::to_string(log_fd_));
  return {std::istreambuf_iterator<char>(file), {}};
}

replica::RaftGroup& TestNode::group() {
  if (!recovered_ && !shard().start()) throw std::runtime_error(parts().control.failure());
  recovered_ = true;
  return *shard().groups().front();
}

bool TestNode::run_until(const std::function<bool()>& condition) {
  (void)group();
  if (parts().node->shards().size() != 1)
    throw std::runtime_error("the test can step a node with one core only");
  (void)parts().control.release_recovered(1);
  for (const Nanos end = steady_now() + 30 * kSecond; !condition();) {
    if (steady_now() > end) return false;
    if (!shard().step()) throw std::runtime_error(parts().control.failure());
  }
  return true;
}

std::uint16_t TestNode::serve() {
  if (!run_until([this] { return parts().control.listen_port != 0; }))
    throw std::runtime_error("the node does not accept clients");
  return static_cast<std::uint16_t>(parts().control.listen_port);
}

std::string TestNode::exchange(ByteView request) {
  serve();
  io::test::Peer client(own_socket(config()));
  std::string response;
  const auto complete = [&] {
    response += client.read_available();
    return response.size() >= 4 && response.size() == 4 + load_be<std::uint32_t>(as_bytes(response).data());
  };
  if (!client.write(std::string(as_text(request))) || !run_until(complete))
    throw std::runtime_error("the node does not respond on its own socket");
  return response.substr(4);
}

}  // namespace esc::app::test
