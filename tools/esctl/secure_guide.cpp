#include "secure_guide.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <thread>
#include <utility>

#include "commands.h"
#include "esc/io/own_addresses.h"
#include "secure_certificates.h"
#include "terminal.h"

namespace esc::esctl {

namespace {

constexpr auto kGuideLooksEvery = std::chrono::seconds(1);

std::string label_of(const SecureNode& node) {
  return fmt::format("Node {} ({})", node.id, host_of(node.secure));
}

}  // namespace

std::string secure_command(std::string_view words, const std::string& directory) {
  std::string command = fmt::format("esctl secure{}{}", words.empty() ? "" : " ", words);
  if (directory != SecureOptions().directory) command += " --dir " + shell_word(directory);
  return command;
}

void say(const std::string& text) {
  fmt::print("{}\n", text);
  std::fflush(stdout);
}

SecureGuide::SecureGuide(SecurePlan plan, client::Access administrator, SecureFolder folder, bool waits)
    : plan_(std::move(plan)), probe_(std::move(administrator)), folder_(std::move(folder)), waits_(waits) {}

bool SecureGuide::await(const std::string& what, const std::function<bool()>& reached) const {
  Progress progress;
  while (!reached()) {
    if (!waits_) return false;
    progress.say(what);
    std::this_thread::sleep_for(kGuideLooksEvery);
  }
  return true;
}

bool SecureGuide::await_whole() const {
  if (await("Waiting until the nodes have caught up with each other.",
            [this] { return probe_.is_whole(plan_); }))
    return true;
  say("The nodes are still catching up with each other. Run the same command again in a moment.");
  return false;
}

void SecureGuide::print_instructions(const SecureNode& node, bool needs_files,
                                     const Commands& commands) const {
  const std::string host = host_of(node.secure);
  const io::HostPlace place = io::find_host(host);
  const bool is_here = place == io::HostPlace::here || place == io::HostPlace::named_loopback;
  const std::string own = folder_of(node);
  std::string text = fmt::format("\n{} is next.", label_of(node));
  if (needs_files && !is_here) {
    text += fmt::format(" Copy its files there:\n\n  scp -r {} {}:\n\nThen run on that machine:\n\n",
                        shell_word(folder_.path() + "/" + own), host);
  } else {
    text += is_here ? " Run on this machine:\n\n" : " Run on that machine:\n\n";
  }
  for (const std::string& command : commands(node, is_here ? folder_.path() + "/" + own : own))
    text += "  " + command + "\n";
  say(text);
}

bool SecureGuide::run(const Step& step) const {
  for (const SecureNode& node : plan_) {
    const auto is_done = [&] { return step.is_done(node); };
    if (is_done()) continue;
    if (!await_whole()) return false;
    if (is_done()) continue;  // the node was restarting
    if (!step.may_begin()) return false;
    print_instructions(node, step.needs_files, step.commands);
    if (!waits_) {
      say("When that is done, run the same command again.");
      return false;
    }
    if (!await(fmt::format("Waiting for node {}. After Ctrl-C, the same command resumes here.", node.id),
               [&] { return step.may_be_done(node) && is_done(); }))
      return false;
    say(fmt::format("{} {}.", label_of(node), step.result));
  }
  return true;
}

bool SecureGuide::has_setting(const SecureNode& node,
                              const std::function<bool(const NodeSecurity&)>& holds) const {
  const auto settings = probe_.settings(node);
  return settings && holds(*settings);
}

// All nodes that have a secure listener are closed, and there is at least one.
bool SecureGuide::joins_closed_cluster() const {
  bool found = false;
  for (const SecureNode& node : plan_) {
    const auto settings = probe_.settings(node);
    if (settings && !settings->is_locked_down()) return false;
    found = found || settings.has_value();
  }
  return found;
}

bool SecureGuide::open_ports() const {
  const bool has_peers = plan_.size() > 1;
  const Step open{.is_done = [this](const SecureNode& node) { return probe_.takes_logins(node); },
                  .commands =
                      [&](const SecureNode&, const std::string& folder) {
                        return commands_to_open(folder, has_peers, joins_closed_cluster());
                      },
                  .result = "accepts clients with TLS and authentication",
                  .needs_files = true};
  const auto advertises_all = [this](const NodeSecurity& settings) {
    return std::ranges::all_of(plan_, [&](const SecureNode& each) { return settings.advertises(each); });
  };
  const Step advertise{
      .is_done = [&](const SecureNode& node) { return has_setting(node, advertises_all); },
      .commands = [this](const SecureNode&, const std::string&) { return commands_to_advertise(plan_); },
      .result = "advertises all nodes"};
  return run(open) && run(advertise) && await_whole();
}

Status SecureGuide::verify_nodes() const {
  for (const SecureNode& node : plan_) {
    const auto settings = probe_.settings(node);
    if (!settings) return std::unexpected(settings.error());
    if (Status status = probe_.verify(node, *settings); !status) return status;
  }
  return {};
}

Result<bool> SecureGuide::close_ports(const std::function<Status()>& may_close) const {
  const bool has_peers = plan_.size() > 1;
  Status status;
  // A check also fails if a node restarts during it. It is then repeated.
  const auto passes = [&](const std::function<Status()>& check) {
    while (true) {
      Status result = check();
      if (result) return true;
      if (probe_.is_whole(plan_)) {
        status = std::move(result);
        return false;
      }
      if (!await_whole()) return false;
    }
  };
  const auto is_verified = [&] { return passes([this] { return verify_nodes(); }); };
  // A node with peer.tls = "require" has no link to a node with "off".
  const Step prefer{
      .is_done =
          [&](const SecureNode& node) {
            return !has_peers ||
                   has_setting(node, [](const NodeSecurity& own) { return own.peer_tls != "off"; });
          },
      .commands = [](const SecureNode&, const std::string&) { return commands_to_prefer_peer_tls(); },
      .result = "encrypts its connections to the other nodes"};
  const Step close{
      .is_done = [this](const SecureNode& node) { return has_setting(node, &NodeSecurity::is_locked_down); },
      .commands =
          [&](const SecureNode& node, const std::string&) {
            return commands_to_close(has_peers || has_setting(node, &NodeSecurity::has_peer_port));
          },
      .result = "requires TLS and authentication",
      .may_begin = [&] { return is_verified() && passes(may_close); }};
  const bool is_done = run(prefer) && run(close) && await_whole() && is_verified();
  if (!status) return std::unexpected(status.error());
  return is_done;
}

bool SecureGuide::has_secret(const std::string& secret) const {
  return std::ranges::all_of(plan_, [&](const SecureNode& node) {
    return probe_.knows_secret(node, secret) && probe_.takes_one_secret(node);
  });
}

bool SecureGuide::change_secret(const std::string& secret) const {
  const auto knows = [&](const SecureNode& node) { return probe_.knows_secret(node, secret); };
  const Step learn{.is_done = knows,
                   .commands = [](const SecureNode&,
                                  const std::string& folder) { return commands_to_learn_secret(folder); },
                   .result = "accepts the new secret",
                   .needs_files = true,
                   // Before the restart, each probe would leave a failed authentication in the server log.
                   .may_be_done = [this](const SecureNode& node) { return !probe_.takes_one_secret(node); }};
  const Step forget{
      .is_done = [this](const SecureNode& node) { return probe_.takes_one_secret(node); },
      .commands = [](const SecureNode&, const std::string&) { return commands_to_forget_secret(); },
      .result = "no longer accepts the old secret"};
  return run(learn) && run(forget) && await_whole();
}

bool SecureGuide::is_installed(const SecureNode& node) const {
  if (!probe_.shows(node, folder_.read(file_of(node, kCertificateFile)).value_or(""))) return false;
  folder_.remove(file_of(node, kPendingFile));
  return true;
}

bool SecureGuide::install_certificates(bool guides) const {
  bool all = true;
  for (const SecureNode& node : with_file(folder_, plan_, kPendingFile)) {
    if (is_installed(node)) continue;
    if (!guides) return false;
    print_instructions(
        node, true, [](const SecureNode&, const std::string& folder) { return commands_to_renew(folder); });
    const bool done = await(fmt::format("Waiting for node {}.", node.id), [&] { return is_installed(node); });
    if (done) say(fmt::format("{} presents its new certificate.", label_of(node)));
    all = all && done;
  }
  return all;
}

}  // namespace esc::esctl
