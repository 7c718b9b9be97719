#include "issuer_keys.h"

#include <chrono>
#include <utility>

#include "esc/base/bytes.h"
#include "esc/base/saved_text.h"
#include "esc/base/wall_clock.h"
#include "esc/ops/https_get.h"

namespace esc::app {
namespace {

using Steady = std::chrono::steady_clock;

constexpr std::chrono::hours kReadEvery{1};
// Any client can present tokens with unknown keys, so the reads that they cause are limited. The pause for a
// key that is missed for the first time is shorter than the five seconds for which its client waits.
constexpr std::chrono::minutes kAskIssuerEvery{1};
constexpr std::chrono::seconds kAskForNewKeyEvery{3};
constexpr std::size_t kMissedKeysMax = 1024;
constexpr std::chrono::seconds kReadFileEvery{1};
constexpr Nanos kIssuerPatience = 5 * kSecond;  // an end of the node may wait for it

// The header names the key and the algorithm.
std::size_t hash_of_token_header(std::string_view token) {
  return std::hash<std::string_view>{}(token.substr(0, token.find('.')));
}

}  // namespace

IssuerKeys::IssuerKeys(const Config& config, io::Files& files, obs::LogSource log, obs::Gauge& read_at)
    : config_(config.oauth),
      rules_{.issuer = config.oauth.issuer,
             .audience = config.oauth.audience,
             .claim = config.oauth.claim,
             .groups_claim = config.oauth.groups_claim},
      kept_path_(config.data_dir + "/oauth_keys"),
      files_(files),
      log_(log),
      read_at_(read_at) {}

IssuerKeys::~IssuerKeys() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    ends_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

Status IssuerKeys::open() {
  if (!config_.jwks_file.empty()) return read();
  if (const auto kept = load(kept_path_); kept && kept->starts_with(kept_head()))
    (void)use(kept->substr(kept_head().size())).has_value();  // else the issuer has them
  return {};
}

Status IssuerKeys::start(std::function<void()> prepare) {
  if (Status status = open(); !status) return status;
  thread_ = std::thread([this, prepare = std::move(prepare)] {
    prepare();
    run();
  });
  return {};
}

Result<auth::Token> IssuerKeys::judge(std::string_view token, WallMs time) {
  std::shared_ptr<const auth::TokenKeys> keys;
  {
    const std::lock_guard lock(mutex_);
    keys = keys_;
  }
  Result<auth::Token> found = auth::check_token(token, *keys, rules_, time);
  if (found || found.error().code != Errc::not_found) return found;
  {
    const std::lock_guard lock(mutex_);
    wanted_ = true;
    if (missed_.size() == kMissedKeysMax) missed_.clear();
    if (missed_.try_emplace(hash_of_token_header(token), reads_begun_).second) urgent_ = true;
  }
  wake_.notify_one();
  return found;
}

bool IssuerKeys::issuer_lacks_key(std::string_view token) {
  const std::size_t header = hash_of_token_header(token);
  const std::lock_guard lock(mutex_);
  const auto missed = missed_.find(header);
  return missed != missed_.end() && missed->second < last_good_read_;
}

Result<std::string> IssuerKeys::load(const std::string& path) {
  const auto bytes = io::read_whole_file(files_, path, kept_head().size() + auth::kTokenKeysBytesMax);
  if (!bytes) return std::unexpected(bytes.error());
  return std::string(as_text(*bytes));
}

Status IssuerKeys::use(const std::string& jwks) {
  if (jwks == used_) return {};
  const auto text = decode_saved_text(jwks);
  if (!text) return fail(Errc::invalid_argument, text.error());
  std::vector<auth::SkippedKey> skipped;
  Result<auth::TokenKeys> keys = auth::parse_token_keys(*text, &skipped);
  if (skipped != skipped_) {
    for (const auth::SkippedKey& key : skipped)
      log_.warn("issuer_key_skipped",
                {{"kid", std::string_view(key.id)},
                 {"cause", key.cause},
                 {"fix", "if tokens are signed with this key, give the issuer a supported one"}});
    skipped_ = std::move(skipped);
  }
  if (!keys) return std::unexpected(std::move(keys.error()));
  used_ = jwks;
  log_.info("issuer_keys_changed", {{"issuer", std::string_view(config_.issuer)}, {"keys", keys->size()}});
  const std::lock_guard lock(mutex_);
  keys_ = std::make_shared<const auth::TokenKeys>(std::move(*keys));
  return {};
}

// From where the configuration says.
Status IssuerKeys::read() {
  const bool by_file = !config_.jwks_file.empty();
  const Result<std::string> jwks =
      by_file ? load(config_.jwks_file)
              : ops::https_get(config_.jwks_url, auth::kTokenKeysBytesMax, kIssuerPatience);
  const std::string key = by_file ? "oauth.jwks_file: " : "oauth.jwks_url: ";
  if (!jwks) return fail(jwks.error().code, key + jwks.error().message);
  const bool is_new = *jwks != used_;
  if (Status status = use(*jwks); !status) return fail(status.error().code, key + status.error().message);
  read_at_.set(wall_ms() / 1000);
  if (by_file || !is_new) return {};
  const std::string kept = kept_head() + *jwks;
  return io::write_file_atomically(files_, kept_path_, as_bytes(kept));
}

void IssuerKeys::run() {
  const bool by_file = !config_.jwks_file.empty();
  const std::chrono::seconds urgent_pause = by_file ? kReadFileEvery : kAskForNewKeyEvery;
  const std::chrono::seconds pause = by_file ? kReadFileEvery : std::chrono::seconds(kAskIssuerEvery);
  std::unique_lock lock(mutex_);
  while (!ends_) {
    ++reads_begun_;
    urgent_ = false;
    lock.unlock();
    const Status status = read();
    tell(status);
    const Steady::time_point read_at = Steady::now();
    lock.lock();
    wanted_ = false;  // who still misses a key says so again
    if (status) last_good_read_ = reads_begun_;
    wake_.wait_until(lock, read_at + urgent_pause, [this] { return ends_; });
    wake_.wait_until(lock, read_at + pause, [this] { return ends_ || urgent_; });
    const auto next = read_at + (status ? Steady::duration(kReadEvery) : Steady::duration(kAskIssuerEvery));
    wake_.wait_until(lock, next, [this] { return ends_ || wanted_; });
  }
}

// Once for each cause.
void IssuerKeys::tell(const Status& status) {
  std::string problem = status ? std::string() : status.error().message;
  if (problem == problem_) return;
  problem_ = std::move(problem);
  if (problem_.empty()) return log_.info("issuer_keys_read", {{"issuer", std::string_view(config_.issuer)}});
  log_.warn(
      "issuer_keys_missing",
      {{"cause", std::string_view(problem_)},
       {"fix", "see to oauth.jwks_file or oauth.jwks_url; tokens by the keys of before are good meanwhile"}});
}

}  // namespace esc::app
