// The keys of who issues tokens: read at the start, every hour, and when a client brings a token by another
// one.
//
// Nothing is asked for unless the configuration names an address. What came from there last is kept in the
// data directory, so that a node starts while the issuer is away.
//
// Threading: judge() from any thread. A thread of its own reads: it alone waits for the issuer.
#pragma once

#include <condition_variable>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "esc/app/config.h"
#include "esc/broker/token_judge.h"
#include "esc/io/disk.h"
#include "esc/obs/log.h"
#include "esc/obs/metrics.h"

namespace esc::app {

class IssuerKeys final : public broker::TokenJudge {
 public:
  // `read_at`: when the keys were read last, in seconds since 1970.
  IssuerKeys(const Config& config, io::Files& files, obs::LogSource log, obs::Gauge& read_at);
  ~IssuerKeys() override;
  IssuerKeys(const IssuerKeys&) = delete;
  IssuerKeys& operator=(const IssuerKeys&) = delete;

  // Reads the local keys, and changes no file. Fails if oauth.jwks_file cannot be used.
  [[nodiscard]] Status open();
  // Calls open(), and starts the thread, on which `prepare` runs first. An unreachable issuer is no error.
  [[nodiscard]] Status start(std::function<void()> prepare);

  [[nodiscard]] Result<auth::Token> judge(std::string_view token, WallMs time) override;
  [[nodiscard]] bool issuer_lacks_key(std::string_view token) override;

 private:
  [[nodiscard]] Result<std::string> load(const std::string& path);
  // The file of kept keys says whose they are: those from another address are no good.
  [[nodiscard]] std::string kept_head() const { return config_.jwks_url + "\n"; }
  [[nodiscard]] Status use(const std::string& jwks);
  [[nodiscard]] Status read();
  void run();
  void tell(const Status& status);

  const OauthConfig config_;
  const auth::TokenRules rules_;
  const std::string kept_path_;
  io::Files& files_;
  obs::LogSource log_;
  obs::Gauge& read_at_;
  std::string used_;                       // of the thread: what the keys were read from...
  std::string problem_;                    // ...and why they could not be read again; empty: they were
  std::vector<auth::SkippedKey> skipped_;  // already logged

  std::mutex mutex_;
  std::condition_variable wake_;
  std::shared_ptr<const auth::TokenKeys> keys_ = std::make_shared<auth::TokenKeys>();
  bool wanted_ = false;  // somebody has brought a token by another key
  bool urgent_ = false;  // a key is missed for the first time
  std::uint64_t reads_begun_ = 0;
  std::uint64_t last_good_read_ = 0;  // its number, counted from 1
  std::map<std::size_t, std::uint64_t>
      missed_;  // by the hash of a token's header: reads_begun_ at its first miss
  bool ends_ = false;
  std::thread thread_;
};

}  // namespace esc::app
