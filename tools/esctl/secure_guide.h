// Guides the operator through the nodes of a cluster. It prints the commands for one node, waits for their
// effect, and continues with the next node.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "secure_folder.h"
#include "secure_plan.h"
#include "secure_probe.h"

namespace esc::esctl {

class SecureGuide {
 public:
  // If `waits` is false, the guide prints the next step and returns without waiting for its effect.
  SecureGuide(SecurePlan plan, client::Access administrator, SecureFolder folder, bool waits);

  [[nodiscard]] const SecureProbe& probe() const { return probe_; }

  // Each of these returns true if all nodes are done, and otherwise has printed the next step.
  [[nodiscard]] bool open_ports() const;
  // `may_close` is called before each node, and its failure ends the command.
  [[nodiscard]] Result<bool> close_ports(const std::function<Status()>& may_close) const;
  [[nodiscard]] bool change_secret(const std::string& secret) const;
  // If `guides` is false, only checks that the nodes present their new certificates.
  [[nodiscard]] bool install_certificates(bool guides) const;
  // Checks the result of change_secret(), and prints nothing.
  [[nodiscard]] bool has_secret(const std::string& secret) const;

 private:
  // The argument `folder` is the directory with the node's files, on the node's machine.
  using Commands = std::function<std::vector<std::string>(const SecureNode& node, const std::string& folder)>;
  // A change that needs a restart of each node.
  struct Step {
    std::function<bool(const SecureNode&)> is_done;
    Commands commands;
    std::string_view result;  // follows the node's name in a sentence
    bool needs_files = false;
    std::function<bool()> may_begin = [] { return true; };
    std::function<bool(const SecureNode&)> may_be_done = [](const SecureNode&) { return true; };
  };
  [[nodiscard]] bool run(const Step& step) const;
  [[nodiscard]] bool has_setting(const SecureNode& node,
                                 const std::function<bool(const NodeSecurity&)>& holds) const;
  [[nodiscard]] bool joins_closed_cluster() const;
  [[nodiscard]] Status verify_nodes() const;
  [[nodiscard]] bool is_installed(const SecureNode& node) const;
  // Returns false if the condition does not hold and the guide does not wait.
  [[nodiscard]] bool await(const std::string& what, const std::function<bool()>& reached) const;
  [[nodiscard]] bool await_whole() const;
  void print_instructions(const SecureNode& node, bool needs_files, const Commands& commands) const;

  const SecurePlan plan_;
  const SecureProbe probe_;
  const SecureFolder folder_;
  const bool waits_;
};

// Returns a command such as "esctl secure --enforce", with --dir unless the directory is the default.
[[nodiscard]] std::string secure_command(std::string_view words, const std::string& directory);

// Prints a line and flushes it.
void say(const std::string& text);

}  // namespace esc::esctl
