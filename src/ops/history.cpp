#include "esc/ops/history.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <bit>
#include <chrono>
#include <cmath>
#include <condition_variable>
#include <deque>
#include <limits>
#include <memory>
#include <mutex>
#include <thread>
#include <utility>

#include "esc/base/bytes.h"
#include "esc/base/crc32c.h"

namespace esc::ops {
namespace {

// The file consists of a header, the hashes of the series names, one row per minute, and the marks.
constexpr std::uint64_t kHistoryMagic = 0x3130545349484345;  // "ECHIST01"
constexpr std::size_t kNamesAt = 4096;
constexpr std::size_t kRowsAt = kNamesAt + History::kSeriesMax * sizeof(std::uint64_t);
constexpr std::size_t kRowBytes = 16 + History::kSeriesMax * sizeof(float);
constexpr std::size_t kMarksAt = kRowsAt + History::kMinutes * kRowBytes;
constexpr std::size_t kMarkBytes = 40;
constexpr std::size_t kHistoryBytes = kMarksAt + History::kMarksMax * kMarkBytes;
constexpr std::size_t kWritesWaitingMax = 4096;
constexpr float kUnknown = std::numeric_limits<float>::quiet_NaN();

// Returns the 64-bit FNV-1a hash. The chance of a collision among a thousand names is negligible.
std::uint64_t series_of(std::string_view name) {
  std::uint64_t hash = 0xcbf29ce484222325;
  for (const char c : name) hash = (hash ^ static_cast<std::uint8_t>(c)) * 0x100000001b3;
  return std::max<std::uint64_t>(hash, 1);
}

std::size_t place_of_minute(std::int64_t minute) {
  return static_cast<std::size_t>(minute % History::kMinutes);
}

template <class T>
void put(std::string& out, T value) {
  std::array<std::byte, sizeof value> bytes;
  store_le(bytes.data(), value);
  out += as_text(bytes);
}

// Stores at offset `at` the checksum of the bytes after that field.
void seal(std::string& row, std::size_t at) {
  const std::uint32_t sum = crc32c(as_bytes(std::string_view(row).substr(at + sizeof(std::uint32_t))));
  store_le(reinterpret_cast<std::byte*>(row.data()) + at, sum);
}
bool is_sealed(std::string_view row, std::size_t at) {
  const std::string_view rest = row.substr(at);
  return load_le<std::uint32_t>(as_bytes(rest).data()) ==
         crc32c(as_bytes(rest.substr(sizeof(std::uint32_t))));
}

std::string row_bytes(std::int64_t minute, const std::vector<float>& values) {
  std::string row;
  row.reserve(kRowBytes);
  put<std::uint32_t>(row, 0);
  put<std::uint32_t>(row, 0);
  put(row, minute);
  for (std::size_t i = 0; i < History::kSeriesMax; ++i)
    put(row, std::bit_cast<std::uint32_t>(i < values.size() ? values[i] : kUnknown));
  seal(row, 0);
  return row;
}

std::string mark_bytes(std::uint64_t number, const History::Mark& mark) {
  std::string row;
  put<std::uint32_t>(row, 0);
  put(row, mark.kind);
  put(row, number);
  put(row, mark.at);
  for (const std::int32_t value : {mark.node, mark.before, mark.group, 0}) put(row, value);
  seal(row, 0);
  return row;
}

std::string read_history(int fd) {
  std::string bytes(kHistoryBytes, '\0');
  std::size_t read = 0;
  while (read < bytes.size()) {
    const ssize_t more = ::pread(fd, bytes.data() + read, bytes.size() - read, static_cast<off_t>(read));
    if (more <= 0) break;
    read += static_cast<std::size_t>(more);
  }
  bytes.resize(read);
  return bytes;
}

}  // namespace

// Performs writes in order on a background thread. If the disk stalls, the thread may outlive this object.
class History::BackgroundWriter {
 public:
  explicit BackgroundWriter(int fd)
      : write_queue_(std::make_shared<WriteQueue>(fd)),
        thread_([write_queue = write_queue_] { write_queue->work(); }) {}
  BackgroundWriter(const BackgroundWriter&) = delete;
  BackgroundWriter& operator=(const BackgroundWriter&) = delete;
  ~BackgroundWriter() {
    if (write_queue_->ends_within(kLastWordsWithin)) {
      thread_.join();
    } else {
      thread_.detach();
    }
  }

  void write(std::size_t at, std::string bytes) { write_queue_->put(at, std::move(bytes)); }

 private:
  class WriteQueue {
   public:
    explicit WriteQueue(int fd) : fd_(fd) {}
    WriteQueue(const WriteQueue&) = delete;
    WriteQueue& operator=(const WriteQueue&) = delete;
    ~WriteQueue() { ::close(fd_); }

    // Queues a write. If the queue is full, the write is dropped and the file has a gap.
    void put(std::size_t at, std::string bytes) {
      {
        const std::scoped_lock lock(mutex_);
        if (waiting_.size() < kWritesWaitingMax) waiting_.emplace_back(at, std::move(bytes));
      }
      changed_.notify_all();
    }

    void work() {
      (void)::pthread_setname_np(::pthread_self(), "esc-history");
      std::unique_lock lock(mutex_);
      while (true) {
        changed_.wait(lock, [this] { return ends_ || !waiting_.empty(); });
        if (waiting_.empty()) break;
        const auto [at, bytes] = std::move(waiting_.front());
        waiting_.pop_front();
        lock.unlock();
        // A failed write, as on a full disk, only leaves a gap. The next write may succeed.
        (void)!::pwrite(fd_, bytes.data(), bytes.size(), static_cast<off_t>(at));
        lock.lock();
      }
      ended_ = true;
      changed_.notify_all();
    }

    // Requests the thread to finish. Returns false if it is still writing after `time`.
    [[nodiscard]] bool ends_within(std::chrono::milliseconds time) {
      std::unique_lock lock(mutex_);
      ends_ = true;
      changed_.notify_all();
      return changed_.wait_for(lock, time, [this] { return ended_; });
    }

   private:
    const int fd_;
    std::mutex mutex_;  // protects the members below
    std::condition_variable changed_;
    std::deque<std::pair<std::size_t, std::string>> waiting_;
    bool ends_ = false;
    bool ended_ = false;
  };

  static constexpr std::chrono::seconds kLastWordsWithin{2};

  const std::shared_ptr<WriteQueue> write_queue_;
  std::thread thread_;  // declared last, because it uses the other members
};

History::History() : series_(kSeriesMax), last_(kSeriesMax, -1), rows_(kMinutes) {}
History::~History() = default;

Result<std::unique_ptr<History>> History::open(const std::string& path, WallMs now) {
  const int fd = ::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR);
  if (fd < 0) return std::unexpected(system_error(path));
  auto history = std::make_unique<History>();
  const std::string bytes = read_history(fd);
  const bool known =
      bytes.size() > kRowsAt && load_le<std::uint64_t>(as_bytes(bytes).data()) == kHistoryMagic;
  if (known) history->read_file(bytes, now / kMinuteMs);
  if (!known && ::ftruncate(fd, 0) != 0) {
    const Error error = system_error(path);
    ::close(fd);
    return std::unexpected(error);
  }
  history->scribe_ = std::make_unique<BackgroundWriter>(fd);
  if (!known) {
    std::string head;
    put(head, kHistoryMagic);
    history->scribe_->write(0, std::move(head));
  }
  return history;
}

// Loads the file's content, skipping corrupt and outdated rows and marks.
void History::read_file(std::string_view bytes, std::int64_t now) {
  for (std::size_t i = 0; i < kSeriesMax; ++i)
    series_[i] = load_le<std::uint64_t>(as_bytes(bytes).data() + kNamesAt + i * sizeof(std::uint64_t));
  for (std::size_t i = 0; i < rows_.size(); ++i) {
    const std::string_view row = bytes.substr(std::min(kRowsAt + i * kRowBytes, bytes.size()), kRowBytes);
    if (row.size() < kRowBytes || !is_sealed(row, 0)) continue;
    const std::byte* const at = as_bytes(row).data();
    const auto minute = load_le<std::int64_t>(at + 8);
    if (minute > now || minute <= now - kMinutes || place_of_minute(minute) != i) continue;
    rows_[i] = {.minute = minute, .values = std::vector<float>(kSeriesMax)};
    for (std::size_t series = 0; series < kSeriesMax; ++series) {
      const float value = std::bit_cast<float>(load_le<std::uint32_t>(at + 16 + series * sizeof(float)));
      rows_[i].values[series] = value;
      if (!std::isnan(value)) last_[series] = std::max(last_[series], minute);
    }
  }
  std::vector<std::pair<std::uint64_t, Mark>> marks;
  for (std::size_t i = 0; i < kMarksMax; ++i) {
    const std::string_view row = bytes.substr(std::min(kMarksAt + i * kMarkBytes, bytes.size()), kMarkBytes);
    if (row.size() < kMarkBytes || !is_sealed(row, 0)) continue;
    const std::byte* const at = as_bytes(row).data();
    marks.push_back({load_le<std::uint64_t>(at + 8),
                     {.at = load_le<WallMs>(at + 16),
                      .kind = load_le<std::int32_t>(at + 4),
                      .node = load_le<std::int32_t>(at + 24),
                      .before = load_le<std::int32_t>(at + 28),
                      .group = load_le<std::int32_t>(at + 32)}});
  }
  std::ranges::sort(marks, {}, &std::pair<std::uint64_t, Mark>::first);
  for (const auto& [number, mark] : marks) marks_.push_back(mark);
  if (!marks.empty()) marks_made_ = marks.back().first + 1;
}

std::size_t History::place_of(std::uint64_t series, std::int64_t minute) {
  const auto known = std::ranges::find(series_, series);
  if (known != series_.end()) return static_cast<std::size_t>(known - series_.begin());
  const auto idle = std::ranges::find_if(last_, [&](std::int64_t last) { return last <= minute - kMinutes; });
  const auto place = static_cast<std::size_t>(idle - last_.begin());
  if (place == kSeriesMax) return place;
  series_[place] = series;
  std::string name;
  put(name, series);
  if (scribe_ != nullptr) scribe_->write(kNamesAt + place * sizeof series, std::move(name));
  return place;
}

void History::record(std::int64_t minute, const std::vector<Number>& numbers) {
  if (minute < 0) return;
  const std::scoped_lock lock(mutex_);
  Row& row = rows_[place_of_minute(minute)];
  // Keep the values recorded earlier in this minute, including those of a node that has since gone down.
  if (std::exchange(row.minute, minute) != minute) row.values.clear();
  for (const Number& number : numbers) {
    if (std::isnan(number.value)) continue;
    const std::size_t place = place_of(series_of(number.name), minute);
    if (place == kSeriesMax) continue;
    if (row.values.size() <= place) row.values.resize(place + 1, kUnknown);
    row.values[place] = static_cast<float>(number.value);
    last_[place] = std::max(last_[place], minute);
  }
  if (scribe_ != nullptr)
    scribe_->write(kRowsAt + place_of_minute(minute) * kRowBytes, row_bytes(minute, row.values));
}

bool History::has(std::int64_t minute) const {
  const std::scoped_lock lock(mutex_);
  return minute >= 0 && rows_[place_of_minute(minute)].minute == minute;
}

std::vector<double> History::read(std::string_view name, std::int64_t minute, std::size_t count) const {
  const std::scoped_lock lock(mutex_);
  std::vector<double> numbers(count, kUnknown);
  const auto known = std::ranges::find(series_, series_of(name));
  if (known == series_.end() || minute < 0) return numbers;
  const auto place = static_cast<std::size_t>(known - series_.begin());
  for (std::size_t i = 0; i < count; ++i, ++minute) {
    const Row& row = rows_[place_of_minute(minute)];
    if (row.minute == minute && place < row.values.size()) numbers[i] = row.values[place];
  }
  return numbers;
}

void History::record_recent(std::int64_t tick, const std::vector<Number>& numbers) {
  const std::scoped_lock lock(mutex_);
  for (const Number& number : numbers) recent_.record(tick, number.name, number.value);
}

std::vector<double> History::read_recent(std::string_view name, std::int64_t tick, std::size_t count) const {
  const std::int64_t first_minute = tick / kTicksPerMinute;
  const std::vector<double> minutes = read(name, first_minute, count / kTicksPerMinute + 2);
  const std::scoped_lock lock(mutex_);
  std::vector<double> values = recent_.read(name, tick, count);
  const std::int64_t recent_minute = recent_.first_tick(name).value_or(INT64_MAX) / kTicksPerMinute;
  for (std::size_t i = 0; i < count && tick / kTicksPerMinute < recent_minute; ++i, ++tick)
    values[i] = minutes[static_cast<std::size_t>(tick / kTicksPerMinute - first_minute)];
  return values;
}

std::vector<History::Mark> History::marks() const {
  const std::scoped_lock lock(mutex_);
  return marks_;
}

void History::mark(const Mark& mark) {
  const std::scoped_lock lock(mutex_);
  marks_.push_back(mark);
  if (marks_.size() > kMarksMax) marks_.erase(marks_.begin());
  if (scribe_ != nullptr)
    scribe_->write(kMarksAt + marks_made_ % kMarksMax * kMarkBytes, mark_bytes(marks_made_, mark));
  ++marks_made_;
}

}  // namespace esc::ops
