#include "../../src/replica/partitions/partition_set.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "esc/sim/clock.h"
#include "esc/sim/disk.h"
#include "esc/sim/file_system.h"
#include "esc/wire/record_batch.h"

namespace esc::replica {
namespace {

class PartitionSetTest : public testing::Test {
 protected:
  PartitionSetTest() { EXPECT_TRUE(files_.make_directories("/data/partitions").has_value()); }

  static PartitionIdentity identity(std::uint32_t id) { return {.id = PartitionId(id), .topic = "orders"}; }
  void write(const std::string& path) {
    const auto file = files_.open(path, {.write = true, .create = true});
    ASSERT_TRUE(file.has_value());
    files_.close(*file);
  }
  // Appends one batch, so that there is a file.
  void fill(Partition& partition) {
    std::vector<std::byte> buffer(200);
    wire::BatchBuilder builder(buffer);
    ASSERT_TRUE(builder.append(1000, {}, {}));
    const store::BatchRef batch{
        .bytes = builder.finish(), .base_offset = Offset(0), .last_offset = Offset(0)};
    store::AppendOp op;
    op.batches = std::span(&batch, 1);
    op.done = [](store::AppendOp&, Errc code) { EXPECT_EQ(code, Errc::ok); };
    partition.log().append(op);
    settle();
    EXPECT_FALSE(files_of(partition.id()).empty());
  }
  void settle() {
    while (clock_.step()) {
    }
  }
  std::vector<io::DirectoryEntry> files_of(PartitionId id) {
    auto entries = files_.list("/data/partitions/" + std::to_string(id.value()) + "-orders-0");
    return entries ? *entries : std::vector<io::DirectoryEntry>();
  }
  // Lets go of what it may; with the files gone, the partition goes, too.
  void destroy_deleted(Index checkpointed) {
    set_.destroy_deleted(checkpointed);
    settle();
    set_.destroy_deleted(checkpointed);
  }

  Prng prng_{7};
  sim::SimClock clock_;
  sim::FileSystem fs_{prng_.fork(1)};
  sim::SimDisk disk_{clock_, fs_, prng_.fork(2)};
  sim::SimFiles files_{fs_};
  std::vector<PartitionId> buried_;
  PartitionSet set_{
      files_, disk_, {.directory = "/data/partitions", .store = {}, .burying = [this](Partition& partition) {
                        buried_.push_back(partition.id());
                      }}};
};

TEST_F(PartitionSetTest, a_deleted_partition_is_not_found) {
  Partition& first = set_.create(identity(1));
  Partition& third = set_.create(identity(3));
  EXPECT_EQ(set_.find(PartitionId(1)), &first);
  EXPECT_EQ(set_.find(PartitionId(2)), nullptr);
  EXPECT_EQ(set_.find(PartitionId(4)), nullptr);
  set_.remove(PartitionId(1), Index(5));
  EXPECT_EQ(set_.find(PartitionId(1)), nullptr);
  EXPECT_EQ(set_.list(), std::vector{&third});
}

TEST_F(PartitionSetTest, files_stay_until_a_checkpoint_covers_the_deletion) {
  fill(set_.create(identity(1)));
  set_.remove(PartitionId(1), Index(5));
  EXPECT_TRUE(set_.deletion_awaits_checkpoint(Index(4)));
  destroy_deleted(Index(4));
  EXPECT_FALSE(files_of(PartitionId(1)).empty());
  EXPECT_FALSE(set_.deletion_awaits_checkpoint(Index(5)));
  destroy_deleted(Index(5));
  EXPECT_TRUE(files_of(PartitionId(1)).empty());
  EXPECT_EQ(buried_, std::vector{PartitionId(1)});
}

TEST_F(PartitionSetTest, files_stay_as_long_as_somebody_reads) {
  fill(set_.create(identity(1)));
  set_.pin();
  set_.remove(PartitionId(1), Index(5));
  destroy_deleted(Index(5));
  EXPECT_FALSE(files_of(PartitionId(1)).empty());
  set_.unpin();
  destroy_deleted(Index(5));
  EXPECT_TRUE(files_of(PartitionId(1)).empty());
}

TEST_F(PartitionSetTest, a_start_removes_files_of_partitions_that_are_not_here) {
  for (const std::uint32_t id : {1u, 2u, 3u}) {
    const std::string directory = "/data/partitions/" + std::to_string(id) + "-orders-0";
    ASSERT_TRUE(files_.make_directories(directory).has_value());
    write(directory + "/00000000000000000000.log");
  }
  static_cast<void>(set_.create(identity(1)));
  static_cast<void>(set_.create(identity(2)));
  set_.remove(PartitionId(2), Index(5));
  set_.remove_unclaimed_files({PartitionId(3)});
  EXPECT_EQ(files_of(PartitionId(3)).size(), 1u);  // belongs to the child of a split
  set_.remove_unclaimed_files();
  EXPECT_EQ(files_of(PartitionId(1)).size(), 1u);
  EXPECT_EQ(files_of(PartitionId(2)).size(), 1u);  // waits for its burial
  EXPECT_TRUE(files_of(PartitionId(3)).empty());
}

TEST(HighestId, an_id_is_given_once) {
  HighestId highest;
  EXPECT_TRUE(highest.raise(PartitionId(3), Index(10)));
  EXPECT_FALSE(highest.raise(PartitionId(3), Index(11)));
  EXPECT_FALSE(highest.raise(PartitionId(2), Index(12)));
  EXPECT_EQ(highest.now(), PartitionId(3));
}

TEST(HighestId, a_checkpoint_gets_the_id_as_of_its_entry) {
  HighestId highest;
  highest.raise_to(PartitionId(2));  // from the checkpoint before
  highest.checkpointed(Index(5));
  EXPECT_TRUE(highest.raise(PartitionId(3), Index(10)));
  EXPECT_TRUE(highest.raise(PartitionId(7), Index(20)));
  EXPECT_EQ(highest.at(Index(9)), PartitionId(2));
  EXPECT_EQ(highest.at(Index(10)), PartitionId(3));
  EXPECT_EQ(highest.at(Index(20)), PartitionId(7));
  highest.checkpointed(Index(15));
  EXPECT_EQ(highest.at(Index(15)), PartitionId(3));
  EXPECT_EQ(highest.at(Index(20)), PartitionId(7));
}

}  // namespace
}  // namespace esc::replica
