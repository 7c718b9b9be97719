#include "esc/topo/interrupts.h"

#include <fnmatch.h>

#include <filesystem>
#include <set>

#include "esc/base/quantity.h"
#include "esc/topo/disks.h"
#include "files.h"

namespace esc::topo {
namespace {

namespace fs = std::filesystem;
using InterruptNumbers = std::set<std::uint32_t>;

void add_numbered_entries(const fs::path& directory, InterruptNumbers& numbers) {
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    if (const auto number = parse_integer(at->path().filename().string()))
      numbers.insert(static_cast<std::uint32_t>(*number));
  }
}

// Adds the interrupts of the nearest PCI device above `link`.
void add_device_interrupts(const fs::path& link, InterruptNumbers& numbers) {
  std::error_code error;
  for (fs::path at = fs::canonical(link, error); at.has_relative_path(); at = at.parent_path()) {
    if (fs::exists(at / "msi_irqs", error)) return add_numbered_entries(at / "msi_irqs", numbers);
  }
}

void add_interrupts_of_entries(const fs::path& directory, std::string_view prefix,
                               InterruptNumbers& numbers) {
  std::error_code error;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    if (at->path().filename().string().starts_with(prefix)) add_device_interrupts(at->path(), numbers);
  }
}

// Recent kernels make the affinity file of a managed interrupt read-only. Older ones reveal it only by
// rejecting a write, so the I/O queues of NVMe and virtio disks are also recognized by name.
bool is_movable(const std::string& affinity_file, const std::string& name) {
  std::error_code error;
  return (fs::status(affinity_file, error).permissions() & fs::perms::owner_write) != fs::perms::none &&
         ::fnmatch("nvme+([0-9])q[1-9]*", name.c_str(), FNM_EXTMATCH) != 0 &&
         ::fnmatch("virtio*-req*", name.c_str(), 0) != 0;
}

std::vector<Interrupt> describe_interrupts(const std::string& root, const InterruptNumbers& numbers) {
  std::vector<Interrupt> interrupts;
  for (const std::uint32_t number : numbers) {
    const std::string files = root + "/proc/irq/" + std::to_string(number);
    const std::string actions =
        read_text(root + "/sys/kernel/irq/" + std::to_string(number) + "/actions").value_or("");
    Interrupt interrupt{.number = number,
                        .name = actions.substr(0, actions.find('\n')),
                        .allowed = read_cpu_list(files + "/smp_affinity_list"),
                        .effective = read_cpu_list(files + "/effective_affinity_list")};
    if (interrupt.name.empty() || interrupt.allowed.empty()) continue;
    if (interrupt.effective.empty()) interrupt.effective = interrupt.allowed;
    interrupt.movable = is_movable(files + "/smp_affinity_list", interrupt.name);
    interrupts.push_back(std::move(interrupt));
  }
  return interrupts;
}

}  // namespace

std::vector<Interrupt> read_interrupts(const std::string& root) {
  InterruptNumbers numbers;
  add_numbered_entries(root + "/proc/irq", numbers);
  return describe_interrupts(root, numbers);
}

std::vector<Interrupt> read_io_interrupts(const std::string& root,
                                          const std::vector<std::string>& directories) {
  InterruptNumbers numbers;
  for (const std::string& directory : directories) {
    for (const MemberDisk& disk : disks_of_directory(root, directory)) {
      const fs::path link = root + "/sys/block/" + disk.name;
      add_device_interrupts(link, numbers);
      // With NVMe multipathing, the disk belongs to a virtual subsystem that links to its controllers.
      add_interrupts_of_entries(link / "device", "nvme", numbers);
    }
  }
  add_interrupts_of_entries(root + "/sys/class/net", "", numbers);
  return describe_interrupts(root, numbers);
}

}  // namespace esc::topo
