// Keeps the signing keys and endpoints of one OAuth token issuer up to date. The node reads them at startup,
// every hour, and when a token has an unknown key. Downloaded keys are cached in the data directory, so that
// a node can start during an issuer's outage.
//
// Threading: any thread may use the object after start(). Only its own thread waits for the network.
#pragma once

#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "esc/auth/token.h"
#include "esc/io/disk.h"
#include "esc/oauth/discovery.h"
#include "esc/obs/log.h"
#include "esc/obs/metrics.h"
#include "esc/ops/http_client.h"

namespace esc::oauth {

// The connection settings, credentials and endpoints for requests to the issuer.
struct Provider {
  ops::HttpsRoute route{};
  std::string client_secret{};  // empty for a public client
  Endpoints endpoints{};
};

class Issuer {
 public:
  // After each successful read of the keys, the object sets the gauge `read_at` to the current Unix time in
  // seconds.
  Issuer(IssuerConfig config, const std::string& data_dir, io::Files& files, obs::LogSource log,
         obs::Gauge& read_at);
  ~Issuer();
  Issuer(const Issuer&) = delete;
  Issuer& operator=(const Issuer&) = delete;

  // Reads the local files and changes none. Fails if a configured file cannot be used.
  [[nodiscard]] Status open();
  // Starts the thread, which runs `prepare` first. Requires a successful open().
  void start(std::function<void()> prepare);

  [[nodiscard]] const IssuerConfig& config() const { return config_; }
  [[nodiscard]] auth::TokenRules rules(const std::string& audience) const;
  [[nodiscard]] std::shared_ptr<const auth::TokenKeys> keys();
  // Returns null until discovery has succeeded.
  [[nodiscard]] std::shared_ptr<const Provider> provider();

  // Makes the background thread read the keys and endpoints again soon. Reads are rate-limited.
  void refresh();
  // Remembers that the token's signing key is unknown, and schedules a read of the issuer's keys. Any client
  // can send such tokens, so these reads are rate-limited. The first report of a key causes a read sooner
  // than a repeated report does.
  void report_unknown_key(std::string_view token);
  // Returns true if the keys have been read successfully since this token's key was first reported as
  // unknown. If the node still does not know the key after such a read, the issuer does not publish that key.
  [[nodiscard]] bool lacks_key(std::string_view token);

 private:
  [[nodiscard]] std::unexpected<Error> error_in(const std::string& setting, const Error& error) const;
  [[nodiscard]] Result<std::string> load(const std::string& path);
  [[nodiscard]] Result<std::string> load_secret(const std::string& setting, const std::string& path);
  [[nodiscard]] Result<Provider> load_provider();
  [[nodiscard]] Status discover(Provider& provider);
  // Returns the first line of the cache file, which names the source of the keys. The node ignores a cache
  // file that names a different source.
  [[nodiscard]] std::string cache_head() const;
  // Parses the JWKS document and makes its keys the current ones.
  [[nodiscard]] Status use(const std::string& jwks);
  [[nodiscard]] Status read_keys(const Provider& provider);
  [[nodiscard]] Status read();
  void run();
  void log_change(const Status& status);

  const IssuerConfig config_;
  const std::string cache_path_;
  io::Files& files_;
  obs::LogSource log_;
  obs::Gauge& read_at_;
  std::string used_;                       // the text of the current keys
  std::string problem_;                    // why the last read failed; empty if it succeeded
  std::vector<auth::SkippedKey> skipped_;  // unusable keys that have already been logged

  std::mutex mutex_;  // guards the members below
  std::condition_variable wake_;
  std::shared_ptr<const auth::TokenKeys> keys_ = std::make_shared<auth::TokenKeys>();
  std::shared_ptr<const Provider> provider_;
  bool wanted_ = false;  // a client needs another read
  bool urgent_ = false;  // true if a key was reported for the first time, so the next read may start sooner
  std::uint64_t reads_begun_ = 0;
  std::uint64_t last_good_read_ = 0;  // the value of reads_begun_ for the last successful read
  // The unknown keys, each identified by the hash of a token header. The value is reads_begun_ at the key's
  // first report, which lets lacks_key() check that a successful read began after the report.
  std::map<std::size_t, std::uint64_t> missed_;
  bool ends_ = false;  // set by the destructor to stop the thread
  std::thread thread_;
};

}  // namespace esc::oauth
