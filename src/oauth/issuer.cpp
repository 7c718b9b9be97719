#include "esc/oauth/issuer.h"

#include <chrono>
#include <utility>

#include "esc/base/bytes.h"
#include "esc/base/saved_text.h"
#include "esc/base/wall_clock.h"
#include "esc/ops/https_get.h"

namespace esc::oauth {
namespace {

using Steady = std::chrono::steady_clock;

constexpr std::chrono::hours kReadEvery{1};
// Any client can present tokens with unknown keys, so the resulting reads are rate-limited. For a key that is
// new, the interval is shorter than the five seconds for which the client waits.
constexpr std::chrono::minutes kAskIssuerEvery{1};
constexpr std::chrono::seconds kAskForNewKeyEvery{3};
constexpr std::size_t kMissedKeysMax = 1024;
constexpr std::chrono::seconds kReadFileEvery{1};
constexpr Nanos kRequestTimeout = 5 * kSecond;  // a shutdown waits for the requests in progress
constexpr std::size_t kDocumentBytesMax = kMiB;

// The header names the key and the algorithm.
std::size_t hash_of_token_header(std::string_view token) {
  return std::hash<std::string_view>{}(token.substr(0, token.find('.')));
}

}  // namespace

Issuer::Issuer(IssuerConfig config, const std::string& data_dir, io::Files& files, obs::LogSource log,
               obs::Gauge& read_at)
    : config_(std::move(config)),
      cache_path_(data_dir + "/oauth_keys" + (config_.is_listed ? "-" + config_.name : "")),
      files_(files),
      log_(log),
      read_at_(read_at) {}

Issuer::~Issuer() {
  if (!thread_.joinable()) return;
  {
    const std::lock_guard lock(mutex_);
    ends_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

Status Issuer::open() {
  const Result<Provider> provider = load_provider();
  if (!provider) return std::unexpected(provider.error());
  if (!config_.jwks_file.empty()) return read_keys(*provider);
  if (const auto cached = load(cache_path_); cached && cached->starts_with(cache_head()))
    (void)use(cached->substr(cache_head().size())).has_value();  // the thread downloads them in any case
  return {};
}

void Issuer::start(std::function<void()> prepare) {
  thread_ = std::thread([this, prepare = std::move(prepare)] {
    prepare();
    run();
  });
}

auth::TokenRules Issuer::rules(const std::string& audience) const {
  return {.issuer = config_.issuer,
          .audience = audience,
          .claim = config_.claim,
          .groups_claim = config_.groups_claim,
          .prefix = config_.prefix,
          // Without single sign-on the node ignores email_verified, as Kafka and earlier releases do.
          .needs_verified_email = config_.claim == "email" && config_.offers_login()};
}

std::shared_ptr<const auth::TokenKeys> Issuer::keys() {
  const std::lock_guard lock(mutex_);
  return keys_;
}

std::shared_ptr<const Provider> Issuer::provider() {
  const std::lock_guard lock(mutex_);
  return provider_;
}

void Issuer::refresh() {
  const std::lock_guard lock(mutex_);
  wanted_ = urgent_ = true;
  wake_.notify_one();
}

void Issuer::report_unknown_key(std::string_view token) {
  const std::lock_guard lock(mutex_);
  wanted_ = true;
  if (missed_.size() == kMissedKeysMax) missed_.clear();
  if (missed_.try_emplace(hash_of_token_header(token), reads_begun_).second) urgent_ = true;
  wake_.notify_one();
}

bool Issuer::lacks_key(std::string_view token) {
  const std::size_t header = hash_of_token_header(token);
  const std::lock_guard lock(mutex_);
  const auto missed = missed_.find(header);
  return missed != missed_.end() && missed->second < last_good_read_;
}

std::unexpected<Error> Issuer::error_in(const std::string& setting, const Error& error) const {
  return fail(error.code, config_.key(setting) + ": " + error.message);
}

Result<std::string> Issuer::load(const std::string& path) {
  const auto bytes = io::read_whole_file(files_, path, kDocumentBytesMax);
  if (!bytes) return std::unexpected(bytes.error());
  return std::string(as_text(*bytes));
}

// Returns the first line of the file, or an empty string if no file is configured.
Result<std::string> Issuer::load_secret(const std::string& setting, const std::string& path) {
  if (path.empty()) return std::string();
  const Result<std::string> bytes = load(path);
  if (!bytes) return error_in(setting, bytes.error());
  const auto text = decode_saved_text(*bytes);
  if (!text) return fail(Errc::invalid_argument, config_.key(setting) + ": " + path + ": " + text.error());
  std::string secret(strip_blanks(std::string_view(*text).substr(0, text->find_first_of("\r\n"))));
  if (secret.empty())
    return fail(Errc::invalid_argument,
                config_.key(setting) + ": the first line of " + path + " must contain the secret");
  return secret;
}

Result<Provider> Issuer::load_provider() {
  const auto secret = load_secret("client_secret_file", config_.client_secret_file);
  if (!secret) return std::unexpected(secret.error());
  const auto credentials = load_secret("proxy_credentials_file", config_.proxy_credentials_file);
  if (!credentials) return std::unexpected(credentials.error());
  if (!credentials->empty() && !credentials->contains(':'))
    return fail(Errc::invalid_argument,
                config_.key("proxy_credentials_file") + ": the file must contain USER:PASSWORD");
  Provider provider{.route = {.proxy = config_.proxy, .proxy_credentials = *credentials},
                    .client_secret = *secret};
  if (config_.ca_file.empty()) return provider;
  const Result<std::string> bytes = load(config_.ca_file);
  if (!bytes) return error_in("ca_file", bytes.error());
  auto cas = pki::read_certificates(
      {.name = config_.ca_file, .bytes = *bytes, .password_setting = "ca_file to a PEM file"});
  if (!cas) return error_in("ca_file", cas.error());
  provider.route.cas = std::move(*cas);
  return provider;
}

Status Issuer::discover(Provider& provider) {
  const auto text =
      ops::https_get(discovery_url(config_.issuer), kDocumentBytesMax, kRequestTimeout, provider.route);
  if (!text) return error_in("issuer", text.error());
  auto endpoints = parse_discovery(*text, config_);
  if (!endpoints) return error_in("issuer", endpoints.error());
  provider.endpoints = std::move(*endpoints);
  return {};
}

std::string Issuer::cache_head() const {
  return (config_.jwks_url.empty() ? discovery_url(config_.issuer) : config_.jwks_url) + "\n";
}

Status Issuer::use(const std::string& jwks) {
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

Status Issuer::read_keys(const Provider& provider) {
  const bool by_file = !config_.jwks_file.empty();
  const std::string& url = config_.jwks_url.empty() ? provider.endpoints.keys : config_.jwks_url;
  const std::string setting = by_file ? "jwks_file" : config_.jwks_url.empty() ? "issuer" : "jwks_url";
  const Result<std::string> jwks =
      by_file ? load(config_.jwks_file)
              : ops::https_get(url, auth::kTokenKeysBytesMax, kRequestTimeout, provider.route);
  if (!jwks) return error_in(setting, jwks.error());
  const bool is_new = *jwks != used_;
  if (const Status status = use(*jwks); !status) return error_in(setting, status.error());
  read_at_.set(wall_ms() / 1000);
  if (by_file || !is_new) return {};
  const std::string cached = cache_head() + *jwks;
  return io::write_file_atomically(files_, cache_path_, as_bytes(cached));
}

// If discovery fails, the previous endpoints stay in use.
Status Issuer::read() {
  Result<Provider> next = load_provider();
  if (!next) return std::unexpected(next.error());
  if (const auto previous = provider()) next->endpoints = previous->endpoints;
  const Status discovered = config_.needs_discovery() ? discover(*next) : Status();
  const Status keys = read_keys(*next);
  const std::lock_guard lock(mutex_);
  if (!next->endpoints.keys.empty()) provider_ = std::make_shared<const Provider>(std::move(*next));
  if (keys) last_good_read_ = reads_begun_;
  return discovered ? keys : discovered;
}

void Issuer::run() {
  const bool by_file = !config_.jwks_file.empty() && !config_.needs_discovery();
  const std::chrono::seconds urgent_pause = by_file ? kReadFileEvery : kAskForNewKeyEvery;
  const std::chrono::seconds pause = by_file ? kReadFileEvery : std::chrono::seconds(kAskIssuerEvery);
  std::unique_lock lock(mutex_);
  while (!ends_) {
    ++reads_begun_;
    urgent_ = false;
    lock.unlock();
    const Status status = read();
    log_change(status);
    const Steady::time_point read_at = Steady::now();
    lock.lock();
    wanted_ = urgent_;  // a client that still waits reports its key again
    wake_.wait_until(lock, read_at + urgent_pause, [this] { return ends_; });
    wake_.wait_until(lock, read_at + pause, [this] { return ends_ || urgent_; });
    const auto next = read_at + (status ? Steady::duration(kReadEvery) : Steady::duration(kAskIssuerEvery));
    wake_.wait_until(lock, next, [this] { return ends_ || wanted_; });
  }
}

// Logs each cause once.
void Issuer::log_change(const Status& status) {
  std::string problem = status ? std::string() : status.error().message;
  if (problem == problem_) return;
  problem_ = std::move(problem);
  if (problem_.empty()) return log_.info("issuer_keys_read", {{"issuer", std::string_view(config_.issuer)}});
  log_.warn("issuer_keys_missing",
            {{"cause", std::string_view(problem_)},
             {"fix", "check that setting, the issuer's ca_file and its proxy; the known keys stay valid"}});
}

}  // namespace esc::oauth
