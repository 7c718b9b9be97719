// When the file of a dropped segment goes.
#include "../../src/store/remover.h"

#include "../../src/store/resources.h"
#include "fixture.h"

namespace esc::store::testing {
namespace {

class RemoverTest : public StoreTest {
 protected:
  void SetUp() override {
    StoreTest::SetUp();
    std::filesystem::create_directory(directory_);
    log_files_ =
        std::make_unique<LogFiles>(disk_, directory_, options_, static_cast<CoreResources&>(*resources_));
    remover_ = std::make_unique<Remover>(*log_files_);
  }
  void TearDown() override {
    remover_.reset();
    log_files_.reset();
    StoreTest::TearDown();
  }
  std::unique_ptr<Segment> segment(std::int64_t base) {
    auto made = log_files_->new_segment({Offset(base)}, 0);
    auto file = files_.open(made->path(".log"), {.write = true, .create = true});
    EXPECT_TRUE(file.has_value());
    files_.close(*file);
    return made;
  }
  [[nodiscard]] std::size_t files() const {
    return static_cast<std::size_t>(std::distance(std::filesystem::directory_iterator(directory_),
                                                  std::filesystem::directory_iterator()));
  }

  std::unique_ptr<LogFiles> log_files_;
  std::unique_ptr<Remover> remover_;
};

TEST_F(RemoverTest, a_file_stays_until_a_checkpoint_that_began_after_the_drop_is_durable) {
  remover_->begin_checkpoint();
  remover_->drop(segment(0));
  remover_->checkpoint_durable();
  disk_.run();
  EXPECT_EQ(files(), 1u);
  EXPECT_TRUE(remover_->awaits_checkpoint());
  remover_->begin_checkpoint();
  disk_.run();
  EXPECT_EQ(files(), 1u);
  remover_->checkpoint_durable();
  disk_.run();
  EXPECT_EQ(files(), 0u);
  EXPECT_FALSE(remover_->awaits_checkpoint());
}

TEST_F(RemoverTest, a_file_stays_while_somebody_uses_its_segment) {
  auto used = segment(0);
  Segment& held = *used;
  Remover::use(held);
  remover_->drop_unnamed(std::move(used));
  remover_->drop_unnamed(segment(5));
  disk_.run();
  EXPECT_EQ(files(), 1u);
  remover_->leave(held);
  disk_.run();
  EXPECT_EQ(files(), 0u);
}

TEST_F(RemoverTest, a_file_of_an_earlier_life_goes_when_the_log_has_passed_it_without_using_it) {
  SegmentList row;
  for (const std::int64_t base : {10, 20, 30}) remover_->expect({segment(base)->file.name});
  row.segments.push_back(log_files_->new_segment({Offset(10)}, 0));
  row.next = Offset(25);
  remover_->drop_passed(row);
  disk_.run();
  EXPECT_TRUE(std::filesystem::exists(segment_path(directory_, {Offset(10)}, ".log")));
  EXPECT_FALSE(std::filesystem::exists(segment_path(directory_, {Offset(20)}, ".log")));
  EXPECT_TRUE(std::filesystem::exists(segment_path(directory_, {Offset(30)}, ".log")));
}

TEST_F(RemoverTest, finishing_removes_every_file_it_knows_of) {
  remover_->drop(segment(0));
  remover_->expect({segment(10)->file.name});
  remover_->leave_alone({segment(20)->file.name});
  SyncOp op;
  EXPECT_EQ(finish(disk_, op, [&] { remover_->finish(op); }), Errc::ok);
  EXPECT_EQ(files(), 0u);
}

}  // namespace
}  // namespace esc::store::testing
