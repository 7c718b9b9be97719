#include "esc/sim/file_system.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "esc/base/assert.h"

namespace esc::sim {
namespace {

// The longest delay of a late write. It covers a node's startup, which takes a few hundred operations.
constexpr std::uint64_t kLateOperationsMax = 1000;

std::string parent_of(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos ? std::string() : path.substr(0, slash);
}

// The root directory is represented by the empty string.
std::string without_root(const std::string& path) {
  return path == "/" ? std::string() : path;
}

}  // namespace

FileSystem::FileSystem(Prng prng) : prng_(prng) {
  directories_.insert("");
}
FileSystem::~FileSystem() = default;

int FileSystem::fault_for(io::DiskOp::Kind kind, const std::string& path) {
  ++operations_;
  std::erase_if(late_writes_, [this](const LateWrite& write) {
    if (write.at > operations_) return false;
    land(write);
    return true;
  });
  if (fuse_ == 0) return EIO;
  if (fuse_ != UINT64_MAX) --fuse_;
  for (Fault& fault : faults_) {
    if (fault.kind != kind || path.find(fault.path_part) == std::string::npos) continue;
    if (fault.skip > 0) {
      --fault.skip;
      continue;
    }
    if (fault.count == 0) continue;
    --fault.count;
    return fault.os_error;
  }
  return 0;
}

std::uint64_t FileSystem::used_bytes() const {
  std::uint64_t bytes = 0;
  for (const auto& [path, inode] : names_) bytes += inode->seen.size();
  return bytes;
}

void FileSystem::corrupt(const std::string& path, std::uint64_t offset, std::uint8_t xor_mask) {
  const auto found = names_.find(path);
  ESC_ASSERT(found != names_.end() && offset < found->second->seen.size());
  Inode& inode = *found->second;
  for (FileImage* image : {&inode.seen, &inode.stable}) {
    if (offset >= image->size()) continue;
    std::byte value{};
    image->read(offset, {&value, 1});
    value ^= std::byte{xor_mask};
    image->write(offset, {&value, 1});
  }
}

// --- files ---

const FileSystem::Handle* FileSystem::handle(int fd) const {
  const auto found = handles_.find(fd);
  return found == handles_.end() ? nullptr : &found->second;
}

const std::string& FileSystem::path_of(int fd) const {
  static const Handle kNone{};  // a static std::string here crashes the link-time optimization of g++ 12
  const Handle* h = handle(fd);
  return h == nullptr ? kNone.path : h->path;
}

int FileSystem::open(const std::string& path, io::OpenFlags flags, io::FileHandle& file) {
  const bool direct = flags.direct || flags.direct_dsync;
  if (direct && reject_direct_) return EINVAL;
  auto found = names_.find(path);
  if (found != names_.end() && flags.create && flags.exclusive) return EEXIST;
  if (found == names_.end()) {
    if (!flags.create || !directories_.contains(parent_of(path))) return ENOENT;
    change_names({parent_of(path), path, {}, std::make_shared<Inode>()});
    found = names_.find(path);
  }
  file = {next_fd_++, direct};
  handles_.emplace(file.fd, Handle{found->second, path, flags});
  return 0;
}

int FileSystem::close(int fd) {
  return handles_.erase(fd) == 1 ? 0 : EBADF;
}

int FileSystem::read(int fd, std::uint64_t offset, ByteSpan into, std::uint64_t& transferred) const {
  const Handle* h = handle(fd);
  if (h == nullptr) return EBADF;
  const FileImage& image = h->inode->seen;
  transferred = offset >= image.size() ? 0 : std::min<std::uint64_t>(into.size(), image.size() - offset);
  if (transferred > 0) image.read(offset, into.first(transferred));
  return 0;
}

int FileSystem::write(int fd, std::uint64_t offset, ByteView bytes) {
  const Handle* h = handle(fd);
  if (h == nullptr || !h->flags.write) return EBADF;
  Inode& inode = *h->inode;
  const std::uint64_t end = offset + bytes.size();
  const std::uint64_t growth = end > inode.seen.size() ? end - inode.seen.size() : 0;
  if (growth > 0 && capacity_ != UINT64_MAX && used_bytes() + growth > capacity_) return ENOSPC;
  inode.seen.write(offset, bytes);
  if (h->flags.direct_dsync) {
    // O_DSYNC covers only this write. Its ordering with an overlapping unsynced write is not modeled.
    for (const Unstable& u : inode.unstable)
      ESC_ASSERT_MSG(u.truncation || u.offset + u.bytes.size() <= offset || u.offset >= end,
                     "a durable write over an unstable one is not modelled");
    inode.stable.share(inode.seen, offset, bytes.size());
  } else {
    inode.unstable.push_back({offset, {bytes.begin(), bytes.end()}, false});
  }
  return 0;
}

void FileSystem::write_interrupted(int fd, std::uint64_t offset, ByteView bytes, CrashKind kind) {
  const Handle* h = handle(fd);
  if (h == nullptr) return;  // closed by a process that was about to end anyway
  Inode& inode = *h->inode;
  if (offset + bytes.size() > inode.seen.size()) return;  // the size change was not persisted
  Unstable write{offset, {bytes.begin(), bytes.end()}, false};
  if (kind == CrashKind::process) {
    // The write either never reached the kernel, or completes now or later without a sync.
    const std::uint64_t fate = prng_.below(4);
    if (fate < 2) return;
    if (fate == 3 && (h->flags.direct || h->flags.direct_dsync)) {
      late_writes_.push_back(
          {h->inode, offset, std::move(write.bytes), operations_ + prng_.below(kLateOperationsMax)});
      return;
    }
    inode.seen.write(offset, bytes);
  }
  inode.unstable.push_back(std::move(write));
}

// Applies a late write. It overwrites even newer durable data, as a real device would.
void FileSystem::land(const LateWrite& write) {
  Inode& inode = *write.inode;
  if (write.offset + write.bytes.size() > inode.stable.size()) return;  // the file has been truncated
  inode.seen.write(write.offset, write.bytes);
  inode.stable.share(inode.seen, write.offset, write.bytes.size());
}

void FileSystem::settle(int fd) {
  const Handle& opened = *handle(fd);
  std::erase_if(late_writes_, [&](LateWrite& write) {
    if (write.inode != opened.inode) return false;
    // The write completes but is not synced.
    write.inode->seen.write(write.offset, write.bytes);
    write.inode->unstable.push_back({write.offset, std::move(write.bytes), false});
    return true;
  });
}

int FileSystem::truncate(int fd, std::uint64_t bytes) {
  const Handle* h = handle(fd);
  if (h == nullptr || !h->flags.write) return EBADF;
  h->inode->seen.resize(bytes);
  h->inode->unstable.push_back({bytes, {}, true});
  return 0;
}

// Every byte of a file counts as allocated, so only growth takes space.
int FileSystem::allocate(int fd, std::uint64_t offset, std::uint64_t length) {
  const Handle* h = handle(fd);
  if (h == nullptr || !h->flags.write) return EBADF;
  const std::uint64_t size = h->inode->seen.size();
  if (offset + length <= size) return 0;
  return write(fd, size, std::vector<std::byte>(offset + length - size));
}

// Zeroes the range. used_bytes() counts it until the file is removed.
int FileSystem::punch(int fd, std::uint64_t offset, std::uint64_t length) {
  const Handle* h = handle(fd);
  if (h == nullptr || !h->flags.write) return EBADF;
  const std::uint64_t end = std::min<std::uint64_t>(offset + length, h->inode->seen.size());
  if (offset >= end) return 0;
  const std::vector<std::byte> zeroes(end - offset);
  h->inode->seen.write(offset, zeroes);
  h->inode->unstable.push_back({offset, zeroes, false});
  return 0;
}

int FileSystem::sync(int fd) {
  const Handle* h = handle(fd);
  if (h == nullptr) return EBADF;
  Inode& inode = *h->inode;
  for (const Unstable& u : inode.unstable) {
    if (u.truncation) {
      inode.stable.resize(u.offset);
    } else {
      inode.stable.write(u.offset, u.bytes);
    }
  }
  inode.unstable.clear();
  return 0;
}

int FileSystem::size(int fd, std::uint64_t& bytes) const {
  const Handle* h = handle(fd);
  if (h == nullptr) return EBADF;
  bytes = h->inode->seen.size();
  return 0;
}

// --- directory entries ---

void FileSystem::apply(Names& names, const NameChange& change) {
  if (!change.from.empty()) names.erase(change.from);
  if (change.inode != nullptr) {
    names[change.path] = change.inode;
  } else {
    names.erase(change.path);
  }
}

void FileSystem::change_names(NameChange change) {
  apply(names_, change);
  name_changes_.push_back(std::move(change));
}

int FileSystem::make_directory(const std::string& path) {
  directories_.insert(path);
  return 0;
}

int FileSystem::sync_directory(const std::string& name) {
  const std::string path = without_root(name);
  if (!directories_.contains(path)) return ENOENT;
  std::deque<NameChange> others;
  for (NameChange& change : name_changes_) {
    if (change.directory == path) {
      apply(stable_names_, change);
    } else {
      others.push_back(std::move(change));
    }
  }
  name_changes_ = std::move(others);
  std::erase_if(directory_renames_, [&](const auto& renamed) { return parent_of(renamed.second) == path; });
  return 0;
}

// Renaming a directory makes all earlier changes of file names stable.
void FileSystem::rename_directory(const std::string& from, const std::string& to) {
  for (const NameChange& change : name_changes_) apply(stable_names_, change);
  name_changes_.clear();
  const auto moved = [&](const std::string& path) {
    return path == from || path.starts_with(from + "/") ? to + path.substr(from.size()) : path;
  };
  for (Names* names : {&names_, &stable_names_}) {
    Names after;
    for (auto& [path, inode] : *names) after.emplace(moved(path), std::move(inode));
    *names = std::move(after);
  }
  std::set<std::string> directories;
  for (const std::string& path : directories_) directories.insert(moved(path));
  directories_ = std::move(directories);
}

int FileSystem::rename(const std::string& from, const std::string& to) {
  if (directories_.contains(from)) {
    if (exists(to)) return ENOTEMPTY;
    rename_directory(from, to);
    directory_renames_.emplace_back(from, to);
    return 0;
  }
  const auto found = names_.find(from);
  if (found == names_.end()) return ENOENT;
  if (from == to) return 0;
  change_names({parent_of(to), to, from, found->second});
  return 0;
}

int FileSystem::remove(const std::string& path) {
  if (!names_.contains(path)) return ENOENT;
  change_names({parent_of(path), path, {}, nullptr});
  return 0;
}

// Like the creation of a directory, its removal is durable at once.
int FileSystem::remove_directory(const std::string& path) {
  std::vector<io::DirectoryEntry> entries;
  if (const int error = list(path, entries); error != 0) return error;
  if (!entries.empty()) return ENOTEMPTY;
  std::erase_if(name_changes_, [&](const NameChange& change) { return change.directory == path; });
  std::erase_if(stable_names_, [&](const auto& entry) { return parent_of(entry.first) == path; });
  directories_.erase(path);
  return 0;
}

bool FileSystem::exists(const std::string& path) const {
  return names_.contains(path) || directories_.contains(path);
}

int FileSystem::list(const std::string& name, std::vector<io::DirectoryEntry>& entries) const {
  const std::string directory = without_root(name);
  if (!directories_.contains(directory)) return ENOENT;
  for (auto child = directories_.upper_bound(directory);
       child != directories_.end() && child->starts_with(directory); ++child)
    if (parent_of(*child) == directory) entries.push_back({child->substr(directory.size() + 1), 0, true});
  for (auto file = names_.lower_bound(directory); file != names_.end() && file->first.starts_with(directory);
       ++file)
    if (parent_of(file->first) == directory)
      entries.push_back({file->first.substr(directory.size() + 1), file->second->seen.size(), false});
  std::sort(entries.begin(), entries.end(),
            [](const io::DirectoryEntry& a, const io::DirectoryEntry& b) { return a.name < b.name; });
  return 0;
}

// --- crashes ---

// Each sector of the write persists, is lost, or tears.
void FileSystem::scatter(FileImage& image, const Unstable& write) {
  const std::uint64_t fate = prng_.below(4);  // all, none, or sector by sector
  if (fate == 0) return;
  for (std::uint64_t at = 0; at < write.bytes.size();) {
    const std::uint64_t sector_end = (write.offset + at) / kSectorBytes * kSectorBytes + kSectorBytes;
    std::uint64_t length = std::min(sector_end - (write.offset + at), write.bytes.size() - at);
    const std::uint64_t step = length;
    const std::uint64_t draw = fate == 1 ? 0 : prng_.below(8);
    if (draw == 7) length = prng_.below(length);
    if (draw < 4 || draw == 7) image.write(write.offset + at, ByteView(write.bytes).subspan(at, length));
    at += step;
  }
}

void FileSystem::cut_power(Inode& inode) {
  for (const Unstable& u : inode.unstable) {
    if (!u.truncation) {
      scatter(inode.stable, u);
    } else if (prng_.chance(1, 2)) {
      inode.stable.resize(u.offset);
    }
  }
  inode.unstable.clear();
  inode.seen = inode.stable;
}

// Keeps a random prefix of each directory's unsynced changes.
void FileSystem::cut_names() {
  std::map<std::string, std::uint64_t> pending;
  for (const NameChange& change : name_changes_) ++pending[change.directory];
  for (auto& [directory, count] : pending) count = prng_.below(count + 1);
  for (const NameChange& change : name_changes_) {
    std::uint64_t& left = pending[change.directory];
    if (left == 0) continue;
    --left;
    apply(stable_names_, change);
  }
  name_changes_.clear();
  names_ = stable_names_;
}

void FileSystem::cut_directory_renames() {
  const auto renames = std::exchange(directory_renames_, {});
  const std::size_t kept = renames.empty() ? 0 : prng_.below(renames.size() + 1);
  for (std::size_t i = renames.size(); i > kept; --i) {
    const auto& [from, to] = renames[i - 1];
    if (exists(to) && !exists(from) && exists(parent_of(from))) rename_directory(to, from);
  }
}

void FileSystem::wipe() {
  ESC_ASSERT(handles_.empty());
  late_writes_.clear();
  names_.clear();
  stable_names_.clear();
  name_changes_.clear();
  directory_renames_.clear();
  directories_ = {""};
  faults_.clear();
  capacity_ = UINT64_MAX;
}

FileSystem::Copy FileSystem::copy() const {
  Copy copy{.files = {}, .directories = directories_};
  for (const auto& [path, inode] : stable_names_) copy.files[path] = inode->stable;
  return copy;
}

void FileSystem::put_back(const Copy& copy) {
  wipe();
  directories_ = copy.directories;
  for (const auto& [path, image] : copy.files) {
    const auto inode = std::make_shared<Inode>();
    inode->seen = inode->stable = image;
    names_[path] = stable_names_[path] = inode;
  }
}

void FileSystem::crash(CrashKind kind) {
  handles_.clear();
  if (kind == CrashKind::process) return;
  for (LateWrite& write : std::exchange(late_writes_, {}))
    write.inode->unstable.push_back({write.offset, std::move(write.bytes), false});
  cut_names();
  cut_directory_renames();
  for (auto& [path, inode] : names_) cut_power(*inode);
}

}  // namespace esc::sim
