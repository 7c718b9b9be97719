#include "file_checks.h"

#include "esc/replica/raft_group_directory.h"
#include "esc/wire/record_batch.h"

namespace esc::escsim {
namespace {

void check_segments(Host& host, Model& model, const std::string& directory,
                    const replica::Partition& partition) {
  sim::FileSystem& files = host.files();
  std::vector<std::byte> buffer;
  std::vector<io::DirectoryEntry> entries;
  const std::int64_t end = partition.log().next_offset().value();
  if (end <= partition.log_start_offset().value()) return;  // there need not be a directory yet
  if (files.list(directory, entries) != 0) return model.fail(directory + " does not exist");
  std::map<std::string, std::uint64_t> segments;  // names begin with the base offset
  for (const io::DirectoryEntry& entry : entries)
    if (entry.name.ends_with(".log")) segments.emplace(entry.name, entry.bytes);
  std::int64_t next = -1;
  for (const auto& [name, size] : segments) {
    if (buffer.size() < size) buffer.resize(size);
    std::uint64_t read = 0;
    io::FileHandle file;
    const bool ok =
        files.open(directory + "/" + name, {}, file) == 0 && files.read(file.fd, 0, buffer, read) == 0;
    if (file.valid()) (void)files.close(file.fd);
    if (!ok) return model.fail(directory + "/" + name + " cannot be read");
    wire::BatchIterator batches(ByteView(buffer).first(read));
    while (const auto batch = batches.next()) {
      // After a power cut, data beyond the partition's end may be torn, including its base offset, which no
      // checksum covers. WAL replay overwrites it.
      if (next >= end || batch->base_offset() >= end) break;
      if (next >= 0 && batch->base_offset() != next)
        return model.fail(
            fmt::format("{}/{}: offset {} follows {}", directory, name, batch->base_offset(), next - 1));
      model.committed_batch(model.number_of(partition.identity()), *batch, host.name() + " (files)");
      next = batch->next_offset();
    }
  }
  if (next < end) model.fail(fmt::format("{}: the files end at offset {}, not {}", directory, next, end));
}

}  // namespace

void check_segment_files(Host& host, Model& model) {
  for (const auto& shard : host.shards()) {
    for (const auto& group : shard->groups()) {
      const std::string parent =
          fmt::format("{}/{}/partitions", directory_of(host.number()), replica::group_directory(group->id()));
      for (const replica::Partition* partition : group->partitions()) {
        if (!is_whole(partition->identity().topic)) continue;
        const std::string directory = fmt::format("{}/{}-{}-{}", parent, partition->id().value(),
                                                  partition->identity().topic, partition->identity().index);
        check_segments(host, model, directory, *partition);
      }
    }
  }
}

std::vector<std::byte> stored_batches(const Host& host, Model& model, std::string_view topic,
                                      std::int32_t index) {
  std::vector<std::byte> all;
  for (const auto& shard : host.shards()) {
    for (const auto& group : shard->groups()) {
      for (const replica::Partition* partition : group->partitions()) {
        if (partition->identity().topic != topic || partition->identity().index != index) continue;
        store::PartitionState state;
        partition->log().snapshot(state);
        const std::string directory =
            fmt::format("{}/{}/partitions/{}-{}-{}", directory_of(host.number()),
                        replica::group_directory(group->id()), partition->id().value(), topic, index);
        for (const auto& segment : state.segments) {
          const std::string generation =
              segment.generation == 0 ? "" : fmt::format(".{}", segment.generation);
          const std::string path =
              fmt::format("{}/{:020}{}.log", directory, segment.base_offset.value(), generation);
          sim::SimFiles files(const_cast<Host&>(host).files());
          const auto bytes = io::read_whole_file(files, path, 64 * kMiB);
          if (!bytes) model.fail(path + " cannot be read");
          if (bytes)
            all.insert(all.end(), bytes->begin(),
                       bytes->begin() + static_cast<std::ptrdiff_t>(segment.bytes));
        }
        std::vector<std::byte> tail(64 * kKiB);
        for (Offset at = state.next_offset; at < partition->high_watermark();) {
          const auto read = group->read_tail_cache(*partition, at, tail);
          if (read.bytes == 0) return all;
          all.insert(all.end(), tail.begin(), tail.begin() + static_cast<std::ptrdiff_t>(read.bytes));
          at = read.next;
        }
      }
    }
  }
  return all;
}

}  // namespace esc::escsim
