// esc-bench: load, latency and proof for EventStreamCore and any other broker that speaks Kafka's protocol.

#include <CLI/CLI.hpp>
#include <csignal>
#include <map>
#include <string>

#include "cluster.h"
#include "esc/app/build_info.h"
#include "esc/client/access.h"
#include "session.h"
#include "workload.h"

namespace esc::bench {
namespace {

struct Preset {
  std::uint32_t batch_events;
  std::uint32_t window;
  std::uint32_t connections;
};
// One event in flight; batches of 64, one and sixteen in flight; 64 connections with one event each.
const std::map<std::string, Preset> kPresets = {
    {"sync1", {1, 1, 1}}, {"b64x1", {64, 1, 1}}, {"b64x16", {64, 16, 1}}, {"c64x1", {1, 1, 64}}};

const std::map<std::string, wire::Codec> kCodecs = {{"none", wire::Codec::none},
                                                    {"gzip", wire::Codec::gzip},
                                                    {"snappy", wire::Codec::snappy},
                                                    {"lz4", wire::Codec::lz4},
                                                    {"zstd", wire::Codec::zstd}};
const std::map<std::string, std::int16_t> kAcks = {{"all", -1}, {"-1", -1}, {"1", 1}, {"0", 0}};
const std::map<std::string, Partitioner> kPartitioners = {{"sticky", Partitioner::sticky},
                                                          {"round-robin", Partitioner::round_robin}};
const std::map<std::string, OnDisconnect> kOnDisconnect = {
    {"fail", OnDisconnect::fail}, {"stop", OnDisconnect::stop}, {"reconnect", OnDisconnect::reconnect}};

// An option whose value has a name; the help lists them.
template <class T>
void add_choice(CLI::App& app, const std::string& name, T& value, const std::map<std::string, T>& choices,
                const std::string& description) {
  std::string names;
  for (const auto& [each, meant] : choices) names += (names.empty() ? "" : "|") + each;
  app.add_option_function<std::string>(
         name, [&](const std::string& text) { value = choices.at(text); }, description)
      ->check(CLI::IsMember(choices).description(""))
      ->type_name(names);
}

void add_common(CLI::App& app, Options& o) {
  app.add_option("-b,--bootstrap", o.bootstrap, "Bootstrap brokers; one is enough")
      ->envname("ESC_BOOTSTRAP")
      ->type_name("HOST:PORT[,...]")
      ->capture_default_str();
  app.add_option("--command-config", o.command_config,
                 "Kafka client properties file with TLS and authentication settings")
      ->envname("ESC_COMMAND_CONFIG")
      ->type_name("FILE");
  app.add_option("-t,--topic", o.topic, "Topic")->capture_default_str();
  app.add_option("--json", o.json_path, "Also write the result as JSON to this file; - for stdout");
  app.add_option("--label", o.label,
                 "Scenario name, which selects the --budget table and labels the JSON result");
  app.add_flag("-q,--quiet", o.quiet, "Do not print the report of each run");
}

void add_measuring(CLI::App& app, Options& o) {
  app.add_option("--floor-dir", o.floor_dir,
                 "Measure the latency floor (a durable 16 KiB write in this directory plus a loopback round "
                 "trip) and read the device's counters. Use the file system of the server's data")
      ->check(CLI::ExistingDirectory);
  app.add_option("--floor-nodes", o.floor_nodes,
                 "With --rate and --floor-dir, also measure the same writes without a server, as if a "
                 "majority of this many nodes had to store them on this disk")
      ->check(CLI::Range(1u, 5u));
  app.add_option("--server-pid", o.server_pid, "Report the CPU and memory usage of this process");
  app.add_option("--repeat", o.repeat, "Number of runs; the summary shows the minimum, median and maximum")
      ->check(CLI::Range(1u, 1000u))
      ->capture_default_str();
  app.add_option("--budget", o.budget_path,
                 "TOML file with limits for the medians; exit with code 1 if a limit is violated")
      ->check(CLI::ExistingFile);
  app.add_option("-d,--duration", o.duration_s, "Seconds to measure")
      ->check(CLI::Range(0.05, 86400.0))
      ->capture_default_str();
}

void add_fetching(CLI::App& app, Options& o) {
  app.add_option("--fetch-max-bytes", o.fetch_max_bytes, "Maximum size of a fetch response")
      ->capture_default_str();
  app.add_option("--fetch-partition-bytes", o.fetch_partition_bytes,
                 "Maximum bytes per partition in a fetch response")
      ->capture_default_str();
  app.add_option("--fetch-min-bytes", o.fetch_min_bytes,
                 "Minimum bytes that the broker waits for before it responds to a fetch")
      ->capture_default_str();
  app.add_option("--fetch-wait-ms", o.fetch_wait_ms,
                 "Maximum time that the broker waits for --fetch-min-bytes")
      ->capture_default_str();
  app.add_flag("--fetch-sessions", o.fetch_sessions, "Send incremental fetches, as the Java consumer does");
}

void add_topic(CLI::App& app, Options& o) {
  app.add_option("-p,--partitions", o.partitions,
                 "Number of partitions; the topic is created if it does not exist")
      ->check(CLI::Range(1u, 100'000u))
      ->capture_default_str();
  app.add_option("--replication", o.replication,
                 "Replication factor of a new topic; -1 uses the broker's default")
      ->capture_default_str();
  app.add_option("--topic-config", o.topic_configs, "Setting of a new topic, as KEY=VALUE; may be repeated");
  app.add_flag("!--no-create", o.create_topic, "Fail when the topic does not exist");
}

// What an open loop brings, with a server or without.
void add_stream(CLI::App& app, Options& o) {
  app.add_option("-s,--record-bytes", o.event_bytes, "Size of each record's value")
      ->check(CLI::Range(kEventBytesMin, 1'000'000u))
      ->capture_default_str();
  app.add_option("-r,--rate", o.rate,
                 "Open loop: records per second. Latency is measured from each record's intended send time")
      ->check(CLI::NonNegativeNumber);
  app.add_option("--linger-us", o.linger_us, "Open loop: maximum time to wait for a batch to fill")
      ->capture_default_str();
}

void add_load(CLI::App& app, Options& o, std::string& preset) {
  app.add_option("--preset", preset,
                 "Closed loop: sync1 (one record in flight), b64x1 or b64x16 (1 or 16 batches of 64 in "
                 "flight), c64x1 (64 connections with one record each)")
      ->check(CLI::IsMember(kPresets).description(""))
      ->type_name("NAME");
  app.add_option("--window", o.window, "Closed loop: batches in flight per connection")
      ->check(CLI::Range(1u, 100'000u))
      ->capture_default_str();
  app.add_option("--batch-records", o.batch_events, "Records per batch; a maximum in an open loop")
      ->check(CLI::Range(1u, 100'000u))
      ->capture_default_str();
  app.add_option("--request-batches", o.request_batches,
                 "Closed loop: batches per request, each for a different partition")
      ->check(CLI::Range(1u, 10'000u))
      ->capture_default_str();
  app.add_option("--max-request-bytes", o.request_bytes_max, "Open loop: maximum request size")
      ->capture_default_str();
  app.add_option("--in-flight", o.requests_in_flight, "Open loop: requests in flight per connection")
      ->check(CLI::Range(1u, 100'000u))
      ->capture_default_str();
  app.add_option("-c,--connections", o.connections,
                 "Number of producer connections; the rate is divided among them")
      ->check(CLI::Range(1u, 100'000u))
      ->capture_default_str();
  app.add_option("--threads", o.threads, "Number of producer threads; the connections are divided among them")
      ->check(CLI::Range(1u, 64u))
      ->capture_default_str();
  app.add_option("-w,--warm-up", o.warm_up_s, "Seconds of load before measuring")->capture_default_str();
  app.add_option("--drain", o.drain_s, "Maximum seconds to wait for outstanding acknowledgments at the end")
      ->capture_default_str();
  app.add_option("-n,--records", o.events,
                 "Stop after this many records in total, unless --duration ends first");
  app.add_flag("--spin", o.spin, "Poll the sockets instead of sleeping (needs a dedicated CPU)");
}

void add_events(CLI::App& app, Options& o) {
  app.add_flag("-k,--keyed", o.keyed, "Give each record a key, which determines its partition");
  app.add_flag("--event-ids", o.event_ids, "Give each record a unique event-id header");
  app.add_option("--keys", o.key_count, "Number of distinct keys")->capture_default_str();
  add_choice(app, "--partitioner", o.partitioner, kPartitioners,
             "Partitioner for records without a key; sticky changes partition after each batch");
  add_choice(app, "-a,--acks", o.acks, kAcks, "The producer's acks setting (default: all)");
  app.add_flag("--idempotent", o.idempotent, "Make each connection an idempotent producer");
  add_choice(app, "-z,--compression", o.codec, kCodecs, "Compression codec (default: none)");
  app.add_option("--ack-log", o.ack_logs, "Append the acknowledged offsets to this file, for `verify`")
      ->expected(1);
  add_choice(app, "--on-disconnect", o.on_disconnect, kOnDisconnect,
             "Action after a lost connection: fail (default), stop with exit code 0, or reconnect to the "
             "current leader");
  app.add_option("--consumers", o.consumers,
                 "Number of consumer connections, which run in one thread alongside the producers")
      ->capture_default_str();
  app.add_flag("--consumers-late", o.consumers_late,
               "Start the consumers after the warm-up, so that they have to catch up");
  app.add_flag("--check", o.check_crc, "Make the consumers validate every CRC and every record");
  app.add_flag("--require-durable", o.require_durable,
               "Fail unless the device was flushed for every request (with one in flight) or at least once "
               "(with more). Requires --floor-dir");
}

// Returns the reason why the options cannot be combined, or null if they can.
const char* conflict_in(const Options& o, const std::string& preset) {
  if (!preset.empty() && o.rate > 0)
    return "--preset (closed loop) and --rate (open loop) cannot be combined";
  if (o.mode == Mode::floors && o.floor_dir.empty()) return "the floor command requires --floor-dir";
  if (!o.budget_path.empty() && o.label.empty())
    return "--budget requires --label, which selects a table in the budget file";
  if (o.idempotent && o.acks != -1) return "--idempotent requires --acks all";
  return nullptr;
}

int run(int argc, char** argv) {
  Options o;
  std::string preset;
  CLI::App app{
      "Benchmark a Kafka-compatible broker and verify that it loses no records.\n"
      "Exit codes: 0 success; 1 run failed, budget violated or verification failed; 2 usage error.",
      "esc-bench"};
  app.set_version_flag("--version", app::version_line("esc-bench"));
  app.require_subcommand(1);
  CLI::App& produce =
      *app.add_subcommand("produce", "Measure producer throughput and acknowledgment latency");
  CLI::App& end_to_end = *app.add_subcommand("e2e", "Measure end-to-end latency from producer to consumer");
  CLI::App& consume =
      *app.add_subcommand("consume", "Measure consumer throughput from the beginning of a topic");
  CLI::App& verify = *app.add_subcommand(
      "verify", "Read a whole topic and check that no acknowledged record is missing or changed");
  CLI::App& floors = *app.add_subcommand("floor", "Measure disk and loopback latency without a server");
  for (CLI::App* each : {&produce, &end_to_end, &consume, &verify, &floors}) add_common(*each, o);
  for (CLI::App* each : {&produce, &end_to_end, &consume, &floors}) add_measuring(*each, o);
  for (CLI::App* each : {&produce, &end_to_end, &consume, &verify}) add_fetching(*each, o);
  for (CLI::App* each : {&produce, &end_to_end, &floors}) add_stream(*each, o);
  for (CLI::App* each : {&produce, &end_to_end}) {
    add_topic(*each, o);
    add_events(*each, o);
    add_load(*each, o, preset);
  }
  for (CLI::App* each : {&consume, &verify}) {
    each->add_option("--consumers", o.consumers, "Number of consumer connections")->capture_default_str();
  }
  consume.add_flag("--check", o.check_crc, "Validate every CRC and every record");
  verify.add_option("--ack-log", o.ack_logs, "Files written by `produce --ack-log`")
      ->check(CLI::ExistingFile);
  verify.add_flag("--from-acked", o.verify_from_acked,
                  "Start at the first acknowledged offset, not at the earliest");
  try {
    app.parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app.exit(error) == 0 ? kExitOk : kExitUsage;
  }
  if (produce.parsed()) o.mode = Mode::produce;
  if (end_to_end.parsed()) o.mode = Mode::end_to_end;
  if (consume.parsed()) o.mode = Mode::consume;
  if (verify.parsed()) o.mode = Mode::verify;
  if (floors.parsed()) o.mode = Mode::floors;
  if (!preset.empty()) {
    const Preset& p = kPresets.at(preset);
    o.batch_events = p.batch_events;
    o.window = p.window;
    o.connections = p.connections;
    if (o.label.empty()) o.label = preset;
  }
  if (const char* const conflict = conflict_in(o, preset)) {
    std::fprintf(stderr, "esc-bench: %s\n", conflict);
    return kExitUsage;
  }
  const auto access = client::use_command_config(o.mode == Mode::floors ? std::string() : o.command_config);
  for (const std::string& remark : access ? *access : std::vector{access.error().message})
    std::fprintf(stderr, "esc-bench: %s\n", remark.c_str());
  if (!access) return kExitFailed;
  ::signal(SIGPIPE, SIG_IGN);
  return o.mode == Mode::verify ? run_verify(o) : run_session(o);
}

}  // namespace
}  // namespace esc::bench

int main(int argc, char** argv) {
  return esc::bench::run(argc, argv);
}
