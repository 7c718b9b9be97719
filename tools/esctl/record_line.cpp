// The command line of `esctl topic consume`, `esctl topic produce` and `esctl topic send`.
#include <CLI/CLI.hpp>
#include <memory>

#include "command_line.h"
#include "esc/base/moment.h"
#include "esc/base/point.h"
#include "esc/base/quantity.h"
#include "places.h"
#include "record_format.h"

namespace esc::esctl {

namespace {

constexpr const char* kConsumeFooter = R"(
Without --follow, the command stops at the end offsets that the partitions had when it started.
With --group, it resumes at the committed offsets, and commits only records that it has written out.

FORMAT FIELDS
  %t topic   %p partition   %o offset    %d timestamp in milliseconds, or %d{iso}
  %k key     %v value       %h headers   (add {hex} or {base64} to encode them)
  %K and %V length, or -1 for null       %H header count   %% percent sign   \n \t \xHH

EXAMPLES
  esctl topic consume orders --from last:10 --follow
  esctl topic consume orders --from 2h --format '%d{iso} %p:%o %k %v\n'
  esctl topic consume orders --partition 3 --from 1500 --count 1 --format json
  esctl topic consume orders --group billing >> orders.txt)";

constexpr const char* kProduceFooter = R"(
When the command succeeds, all records are on stable storage on a majority of the nodes.
Retries neither duplicate nor reorder records. The exit code is 3 if the topic does not exist.

EXAMPLES
  tail -F app.log | esctl topic produce logs --header host=web-1
  printf '7:paid\n8:open\n' | esctl topic produce orders --key-separator :
  echo '{"key": "7", "value": null, "headers": {"by": "ann"}}' | esctl topic produce orders --format json
  esctl topic consume orders --format json | esctl topic produce orders-copy --format json)";

// Translates the positions of kcat and rpk, and returns the error of an invalid position.
std::string convert_position(std::string& text) {
  if (text == "beginning" || text == "oldest") text = "start";
  if (text == "newest") text = "end";
  if (text.starts_with('-') && parse_length(text.substr(1)))
    text.replace(0, 1, parse_integer(text) ? "last:" : "");
  return check_place(text);
}

std::string convert_record_format(std::string& text) {
  if (text == "text") text = TopicConsumeOptions().format;
  const auto format = RecordFormat::parse(text, false);
  return format ? "" : format.error().message;
}

void add_topic_consume(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("consume", "Print the records of topics.");
  auto wanted = std::make_shared<TopicConsumeOptions>();
  app->add_option("NAME,--topic", wanted->topics, "Topics to read")
      ->required()
      ->option_text("TEXT ...")
      ->check(check_not_empty);
  app->add_option("--from,--offset", wanted->from,
                  "start (default), end, an offset, a time (2026-03-01T14:30), an age (2h), or last:COUNT in "
                  "each partition")
      ->type_name("POSITION")
      ->transform(CLI::Validator(&convert_position, ""));
  app->add_flag("--from-beginning")->group("")->excludes("--from");  // Kafka's name for the default
  app->add_option("--until", wanted->until, "Stop before this position (default: end)")
      ->type_name("POSITION")
      ->transform(CLI::Validator(&convert_position, ""));
  app->add_flag("-F,--follow", wanted->follow, "Wait for new records; implied by --from end")
      ->excludes("--until");
  app->add_flag("-e")->group("")->excludes("--follow");  // kcat's name for the default
  app->add_option("-n,-c,--count,--num,--max-messages", wanted->count, "Stop after this number of records")
      ->transform(decimal_from(1));
  take_partitions(*app, wanted->partitions);
  app->add_option("-f,--format", wanted->format,
                  "json for one object per line, or a format string (default: '%v\\n')")
      ->transform(CLI::Validator(&convert_record_format, ""));
  app->add_option("-g,--group", wanted->group, "Join this consumer group and commit offsets")
      ->check(check_not_empty)
      ->excludes("--partition");
  app->add_option_function<std::string>(
      "--isolation-level",
      [&isolation = wanted->isolation](const std::string& name) {
        const auto level = client::isolation_named(name);
        if (!level) throw CLI::ValidationError("--isolation-level", "use read_committed or read_uncommitted");
        isolation = *level;
      },
      "read_committed (default), or read_uncommitted to include aborted and open transactions");
  app->footer(kConsumeFooter);
  app->callback([&options, &chosen, wanted, app] {
    if (options.output == Output::json && app->count("--format") > 0 && wanted->format != "json")
      throw CLI::ExcludesError("--output json", "a format string");
    if (Point::parse(wanted->from, 0)->kind == Point::Kind::end &&
        app->count("--until") + app->count("-e") == 0)
      wanted->follow = true;
    if (wanted->group) wanted->group = typed(*wanted->group);
    chosen = [&options, wanted] { return plain(topic_consume(options, *wanted)); };
  });
}

// Adds the options that `produce` and `send` share.
void take_record(CLI::App& app, TopicProduceOptions& wanted) {
  static const std::vector<std::string> kCodecs = {"none", "gzip", "snappy", "lz4",
                                                   "zstd"};  // as in wire::Codec
  RecordOptions& record = wanted.record;
  app.add_option("NAME,--topic", wanted.topic, "Topic name")->required();
  app.add_option("-k,--key", record.key, "Record key");
  // CLI11 would convert an empty argument to an unset std::optional.
  app.add_option_function<std::string>(
      "-v,--value", [&record](const std::string& value) { record.value = value; },
      "Produce one record with this value, and read no input");
  app.add_flag("--tombstone", wanted.tombstone,
               "Produce one tombstone (null value), so that compaction deletes the key")
      ->excludes("--value");
  app.add_option("-H,--header", record.headers, "Record header; may be repeated")
      ->type_name("NAME=VALUE")
      ->allow_extra_args(false);
  app.add_option("-p,--partition", record.partition, "Target partition (default: chosen by the key)")
      ->check(CLI::Range(0, 1'000'000).description(""));
  app.add_flag("--base64", record.base64, "Decode keys, values and header values from base64");
  app.add_option_function<std::string>(
         "-z,--compression",
         [&wanted](const std::string& name) {
           wanted.codec = static_cast<wire::Codec>(std::ranges::find(kCodecs, name) - kCodecs.begin());
         },
         "none (default), gzip, snappy, lz4 or zstd")
      ->type_name("CODEC")
      ->check(CLI::IsMember(kCodecs).description(""));
}

void add_topic_produce(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("produce", "Produce one record for each line of standard input.");
  auto wanted = std::make_shared<TopicProduceOptions>();
  RecordOptions& record = wanted->record;
  take_record(*app, *wanted);
  for (CLI::Option* about_lines :
       {app->add_option_function<std::string>(
               "-f,--format", [&record](const std::string& name) { record.json = name == "json"; },
               "text (default), or json for the objects that consume prints")
            ->check(CLI::IsMember({"text", "json"}).description("")),
        app->add_option("-K,--key-separator", record.key_separator,
                        "Split each line into key and value at this text, such as : or \\t")
            ->check(check_not_empty)
            ->excludes("--key"),
        app->add_flag("-Z,--empty-as-null", record.empty_as_null,
                      "Treat an empty value as a tombstone, and an empty key as null"),
        app->add_option("-D,--delimiter", wanted->delimiter,
                        "Text between records, such as \\0 (default: LF or CRLF)")
            ->check(check_not_empty),
        app->add_flag("--repartition", record.repartition, "Ignore the partition numbers in JSON input")})
    about_lines->excludes("--value", "--tombstone");
  app->footer(kProduceFooter);
  app->callback([&options, &chosen, wanted, app] {
    for (const char* about_text : {"--key-separator", "--empty-as-null", "--base64"}) {
      if (wanted->record.json && app->count(about_text) > 0)
        throw CLI::ExcludesError("--format json", about_text);
    }
    // rpk writes a header as NAME:VALUE. In `topic send`, that has always been a name with a null value.
    for (std::string& header : wanted->record.headers) {
      if (!header.contains('=') && header.contains(':')) header[header.find(':')] = '=';
    }
    wanted->record.key_separator = expand_escapes(wanted->record.key_separator);
    if (wanted->delimiter) wanted->delimiter = expand_escapes(*wanted->delimiter);
    chosen = [&options, wanted] { return plain(topic_produce(options, *wanted)); };
  });
}

void add_topic_send(CLI::App& parent, const Options& options, Command& chosen) {
  auto* app = parent.add_subcommand("send", "Produce all of standard input as one record.");
  auto wanted = std::make_shared<TopicProduceOptions>();
  take_record(*app, *wanted);
  app->footer(
      "\n"
      "The command prints the record's partition and offset. It never decodes standard input from base64.\n"
      "The exit code is 3 if the topic does not exist.\n\n"
      "EXAMPLES\n"
      "  esctl topic send photos --key cat < cat.jpg");
  app->callback(choose(chosen, topic_send, options, wanted));
}

}  // namespace

void add_record_commands(CLI::App& topic, const Options& options, Command& chosen) {
  add_topic_consume(topic, options, chosen);
  add_topic_produce(topic, options, chosen);
  add_topic_send(topic, options, chosen);
}

}  // namespace esc::esctl
