// `esctl topic produce` stores one record per input line, and `esctl topic send` stores one record.
#include <fmt/format.h>
#include <unistd.h>

#include <utility>

#include "commands.h"
#include "esc/base/saved_text.h"
#include "interruption.h"
#include "json.h"
#include "line_reader.h"
#include "record_producer.h"

namespace esc::esctl {

namespace {

// The producer sends its records when the input pauses for kInputPauseMs, and at the latest after kLingerMax.
constexpr int kInputPauseMs = 2;
constexpr auto kLingerMax = std::chrono::milliseconds(50);
constexpr int kIdleInputWaitMs = 500;

Result<std::string> read_all_input() {
  LineReader input(STDIN_FILENO, "");
  while (!input.ended()) {
    if (const auto arrived = input.read(kIdleInputWaitMs); !arrived) return std::unexpected(arrived.error());
  }
  return std::string(input.next().value_or(""));
}

Status queue_line(std::string_view line, const RecordOptions& options, NewRecord record,
                  RecordProducer& producer) {
  const bool has_structure = options.json || !options.key_separator.empty();
  if (has_structure && (options.json ? strip_blanks(line) : line).empty()) return {};
  if (Status status = parse_record_line(line, options, record); !status) return status;
  Status status = producer.add(std::move(record));
  if (!status && !options.partition)
    status.error().message += ". To choose partitions by key, add --repartition";
  return status;
}

// Stores the lines before an invalid one, so that the user can resume at that line.
Status produce_lines(const TopicProduceOptions& wanted, NewRecord defaults, RecordProducer& producer) {
  const auto stop_with = [&](const Status& status) {
    Status flushed = producer.flush();
    return flushed ? status : flushed;
  };
  LineReader input(STDIN_FILENO, wanted.delimiter);
  Deadline flush_due;
  while (!input.ended() && !interrupted()) {
    const auto arrived = input.read(producer.empty() ? kIdleInputWaitMs : kInputPauseMs);
    if (!arrived) return stop_with(std::unexpected(arrived.error()));
    // The same signal may have ended the writer in the middle of a line.
    if (input.ended() && interrupted()) break;
    while (const auto line = input.next()) {
      if (producer.empty()) flush_due = Deadline::clock::now() + kLingerMax;
      defaults.line = input.line_number();
      if (const Status queued = queue_line(*line, wanted.record, defaults, producer); !queued)
        return stop_with(
            fail(queued.error().code, fmt::format("line {}: {}", defaults.line, queued.error().message)));
      if (!producer.full()) continue;
      if (Status status = producer.flush(); !status) return status;
    }
    if (*arrived && Deadline::clock::now() < flush_due) continue;
    if (Status status = producer.flush(); !status) return status;
  }
  return producer.flush();
}

// Tells the user what a failed command has stored.
std::string progress_text(const RecordProducer& producer, const Error& error) {
  const std::size_t records = producer.acknowledged().records;
  std::string text = "produced " + counted(records, "record") + " before the error";
  if (!producer.empty() && records > 0)
    text += fmt::format(". The first unacknowledged line is {}", producer.first_unacknowledged_line());
  if (error.code == Errc::timeout) text += ". Unacknowledged records may or may not have been stored";
  return text;
}

}  // namespace

Status topic_send(const Options& options, const TopicProduceOptions& wanted) {
  auto record = record_from_options(wanted.record);
  if (!record) return std::unexpected(record.error());
  if (!record->value && !wanted.tombstone) {
    auto input = read_all_input();
    if (!input) return std::unexpected(input.error());
    record->value = std::move(*input);
  }
  RecordProducer producer(options.session(), wanted.topic, wanted.codec);
  if (Status status = producer.start(); !status) return status;
  if (Status status = producer.add(std::move(*record)); !status) return status;
  if (Status status = producer.flush(); !status) {
    if (status.error().code == Errc::timeout)
      status.error().message +=
          ". The record may or may not have been stored. Check the topic before you produce it again";
    return status;
  }
  const auto& stored = producer.acknowledged();
  if (options.output == Output::json) {
    Json json = Json::object();
    json.set("topic", wanted.topic).set("partition", stored.partition).set("offset", stored.base_offset);
    fmt::print("{}\n", json.text());
  } else {
    fmt::print("Stored in partition {} at offset {}.\n", stored.partition, stored.base_offset);
  }
  return {};
}

Status topic_produce(const Options& options, const TopicProduceOptions& wanted) {
  if (wanted.record.value || wanted.tombstone) return topic_send(options, wanted);
  const auto defaults = record_from_options(wanted.record);
  if (!defaults) return std::unexpected(defaults.error());
  RecordProducer producer(options.session(), wanted.topic, wanted.codec);
  if (Status status = producer.start(); !status) return status;
  if (::isatty(STDIN_FILENO) != 0) fmt::print(stderr, "Type one record per line. Press Ctrl-D to finish.\n");
  defer_interruption();
  if (Status status = produce_lines(wanted, *defaults, producer); !status) {
    add_failure(status, {status.error().code, progress_text(producer, status.error())});
    return status;
  }
  const std::size_t records = producer.acknowledged().records;
  if (options.output == Output::json) {
    fmt::print("{}\n", Json::object().set("topic", wanted.topic).set("records", records).text());
  } else {
    fmt::print("Produced {} to topic {}.\n", counted(records, "record"), wanted.topic);
  }
  return {};
}

}  // namespace esc::esctl
