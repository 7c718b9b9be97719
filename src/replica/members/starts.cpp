#include "starts.h"

#include <algorithm>
#include <limits>

#include "../raft_group_context.h"
#include "esc/base/crc32c.h"
#include "esc/base/fields.h"

namespace esc::replica {
namespace {

constexpr std::string_view kStartsFile = "starts";
constexpr std::uint64_t kStartsMagic = 0x3154525443534545;  // "EESCTRT1"
constexpr std::uint32_t kStartsVersion = 1;
constexpr std::uint64_t kFileBytesMax = 64 * kKiB;
constexpr Nanos kSaveAgainAfter = kSecond;
// A pause of this length may indicate that a VM snapshot was taken.
constexpr Nanos kStoodStill = 200 * kMillisecond;
constexpr Nanos kRenewalsApart = 2 * kSecond;

// Returns true if data with these starts is older than the start that a peer recorded.
bool lacks(const std::vector<Start>& starts, Start remembered) {
  if (remembered.number == 0) return false;
  const auto known = std::ranges::find(starts, remembered.id, &Start::id);
  if (known != starts.end()) return known->number < remembered.number;
  return starts.empty() || remembered.number >= starts.front().number;  // older starts were trimmed
}

}  // namespace

void encode_starts(const StartsFile& file, std::vector<std::byte>& out) {
  const std::size_t begin = out.size();
  ByteWriter writer(out);
  write_fields(writer, kStartsMagic, kStartsVersion, file.own, file.others);
  writer.number(crc32c(ByteView(out).subspan(begin)));
}

Result<StartsFile> decode_starts(ByteView bytes, const std::string& path) {
  const auto damaged = [&](const std::string& what) {
    return fail(Errc::corruption,
                path + " is damaged (" + what +
                    "). The file records node starts in order to detect outdated data; restore it from a "
                    "backup, or resynchronize this replica from its peers");
  };
  const auto checked = without_checksum(bytes);
  if (!checked) return damaged("checksum mismatch");
  ByteReader reader(*checked);
  if (reader.number<std::uint64_t>() != kStartsMagic) return damaged("wrong magic number");
  if (const auto version = reader.number<std::uint32_t>(); version != kStartsVersion) {
    return fail(Errc::unsupported, path + " has format version " + std::to_string(version) +
                                       ", but this build reads version 1; use the build that wrote it");
  }
  StartsFile file;
  read_into(reader, file.own, file.others);
  if (!reader.at_end()) return damaged("its contents are invalid");
  return file;
}

Starts::Starts(RaftGroupContext& context) : context_(context), saver_(context.env.disk) {}

Status Starts::open() {
  const std::string path = context_.options.data_directory + "/" + std::string(kStartsFile);
  const auto exists = context_.env.files.exists(path);
  if (!exists) return std::unexpected(exists.error());
  if (*exists) {
    const auto bytes = io::read_whole_file(context_.env.files, path, kFileBytesMax);
    if (!bytes) return std::unexpected(bytes.error());
    auto file = decode_starts(*bytes, path);
    if (!file) return std::unexpected(std::move(file.error()));
    file_ = std::move(*file);
  }
  saved_ = file_;
  const std::uint64_t last = file_.own.empty() ? 0 : file_.own.back().number;
  file_.own.push_back({last + 1, context_.env.prng.next()});
  if (file_.own.size() > kStartsMax) file_.own.erase(file_.own.begin());
  changed_ = true;
  return {};
}

bool Starts::lack(Start remembered) const {
  if (context_.is_injected(InjectedBug::old_copy_is_member)) return false;
  const bool is_injected = context_.is_injected(InjectedBug::renewals_ignored) &&
                           std::ranges::find(file_.own, remembered.id, &Start::id) != file_.own.end();
  return !is_injected && lacks(file_.own, remembered);
}

Start Starts::of(NodeId node, raft::Incarnation incarnation) const {
  const auto known = std::ranges::find(file_.others, node, &StartsFile::Other::node);
  return known == file_.others.end() || known->incarnation != incarnation ? Start() : known->newest;
}

void Starts::remember(NodeId node, raft::Incarnation incarnation, const std::vector<Start>& starts) {
  const Start known = of(node, incarnation);
  if (starts.empty() || starts.back().number <= known.number || lacks(starts, known)) return;
  set_newest(node, incarnation, starts.back());
}

void Starts::distrust(NodeId node, raft::Incarnation incarnation) {
  set_newest(node, incarnation, {std::numeric_limits<std::uint64_t>::max(), 0});
}

void Starts::set_newest(NodeId node, raft::Incarnation incarnation, Start newest) {
  std::erase_if(file_.others, [&](const StartsFile::Other& other) { return other.node == node; });
  file_.others.push_back({node, incarnation, newest});
  changed_ = true;
}

std::uint64_t Starts::newest_number(NodeId node) const {
  if (node == context_.options.node) return file_.own.back().number;
  const auto known = std::ranges::find(saved_.others, node, &StartsFile::Other::node);
  return known == saved_.others.end() ? 0 : known->newest.number;
}

void Starts::renew_when_due(Nanos now, bool heard) {
  const Nanos before = std::exchange(worked_at_, now);
  if (before != 0 && now - before >= kStoodStill) copied_ = true;
  const Nanos every = context_.options.start_renewal;
  const bool due = now - renewed_at_ >= (copied_ ? std::min(kRenewalsApart, every) : every);
  if (!heard || !due || saved_.own != file_.own) return;
  ++file_.own.back().number;
  changed_ = true;
  copied_ = false;
}

std::uint32_t Starts::do_work(Nanos now, bool heard) {
  renew_when_due(now, heard);
  if (!changed_ || !saver_.idle() || now < save_at_ || context_.shutting_down) return 0;
  changed_ = false;
  saving_ = file_;
  saver_.contents().clear();
  encode_starts(saving_, saver_.contents());
  saver_.save(
      context_.options.data_directory, kStartsFile,
      [](void* starts, Errc code) { static_cast<Starts*>(starts)->on_saved(code); }, this);
  return 1;
}

void Starts::on_saved(Errc code) {
  if (context_.failed) return;
  if (code == Errc::no_space) {
    changed_ = true;
    save_at_ = context_.now + kSaveAgainAfter;
  } else if (code != Errc::ok) {
    return context_.fail("writing " + context_.options.data_directory + "/" + std::string(kStartsFile) +
                         " failed (" + std::string(to_string(code)) + "); check the device, then restart");
  }
  if (code == Errc::ok) {
    if (saved_.own != saving_.own) {
      renewed_ = true;
      renewed_at_ = context_.now;
    }
    saved_ = std::move(saving_);
  }
  ready_ = true;
}

}  // namespace esc::replica
