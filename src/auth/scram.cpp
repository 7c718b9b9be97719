#include "esc/auth/scram.h"

#include <algorithm>
#include <charconv>
#include <optional>
#include <utility>

#include "crypto.h"
#include "esc/auth/user_group.h"
#include "esc/base/assert.h"

namespace esc::auth {
namespace {

constexpr std::size_t kScramBytesMax = 4096;  // per message
// The GS2 header without channel binding. Some clients repeat it in their final message even if they sent an
// authorization identity.
constexpr std::string_view kUsualHeader = "n,,";
constexpr std::string_view kClientHostExtension = "clienthost=";
constexpr std::string_view kPlaintextExtension = "plaintext=true";
constexpr std::string_view kTokenGroupsExtension = "tokengroups=";
constexpr std::string_view kTokenFailureExtension = "tokenfailure=";

std::unexpected<Error> no_scram(std::string_view what) {
  return fail(Errc::corruption, "malformed SCRAM message: " + std::string(what));
}

// Consumes the text through the next comma and returns the part before the comma.
std::string_view take_part(std::string_view& text) {
  const std::string_view part = text.substr(0, text.find(','));
  text.remove_prefix(std::min(text.size(), part.size() + 1));
  return part;
}

// Consumes the next attribute and returns its value if its name is `name`.
std::optional<std::string_view> take_value(std::string_view& text, char name) {
  const std::string_view part = take_part(text);
  if (part.size() < 3 || part[0] != name || part[1] != '=') return std::nullopt;
  return part.substr(2);
}

std::string written_name(std::string_view name) {
  std::string text;
  for (const char letter : name) {
    if (letter == ',') {
      text += "=2C";
    } else if (letter == '=') {
      text += "=3D";
    } else {
      text += letter;
    }
  }
  return text;
}

std::optional<std::string> read_name(std::string_view text) {
  std::string name;
  while (!text.empty()) {
    const bool escaped = text.front() == '=';
    if (escaped && !text.starts_with("=2C") && !text.starts_with("=3D")) return std::nullopt;
    if (text.front() == '\0') return std::nullopt;
    name += text.starts_with("=2C") ? ',' : text.front();
    text.remove_prefix(escaped ? 3 : 1);
  }
  if (name.empty() || name.size() > kNameBytesMax) return std::nullopt;
  return name;
}

bool is_nonce(std::string_view text) {
  return std::ranges::all_of(text,
                             [](char letter) { return letter > ' ' && letter <= '~' && letter != ','; });
}

std::string header_for(std::string_view acts_for) {
  return acts_for.empty() ? std::string(kUsualHeader) : "n,a=" + written_name(acts_for) + ",";
}

// Returns the AuthMessage that both sides sign, which is the exchange without the proof.
std::string signed_text(std::string_view first_bare, std::string_view challenge, std::string_view unproven) {
  std::string text(first_bare);
  text.append(",").append(challenge).append(",").append(unproven);
  return text;
}

// Returns the XOR of two strings of equal size.
std::string xor_bytes(std::string a, std::string_view b) {
  for (std::size_t i = 0; i < a.size(); ++i) a[i] = static_cast<char>(a[i] ^ b[i]);
  return a;
}

}  // namespace

Result<ScramServer::ClaimedIdentity> ScramServer::begin(std::string_view client_first) {
  *this = ScramServer(injected_bug_);
  const std::size_t group_bytes = client_first.contains(kTokenGroupsExtension) ? kGroupBytesOfTokenMax : 0;
  if (client_first.size() > kScramBytesMax + group_bytes) return no_scram("it is too long");
  std::string_view rest = client_first;
  const std::string_view binding = take_part(rest);
  if (binding.starts_with("p="))
    return fail(Errc::unsupported, "TLS channel binding is not supported; choose a mechanism without -PLUS");
  // "y" means that the client supports channel binding but the server did not offer it.
  if (binding != "n" && binding != "y") return no_scram("it does not begin with n, or y,");
  ClaimedIdentity asker;
  if (std::string_view identity = take_part(rest); !identity.empty()) {
    const auto value = take_value(identity, 'a');
    auto name = value ? read_name(*value) : std::nullopt;
    if (!name) return no_scram("the authorization identity cannot be read");
    asker.acts_for = std::move(*name);
  }
  header_ = client_first.substr(0, client_first.size() - rest.size());
  client_first_bare_ = rest;
  if (rest.starts_with("m="))
    return fail(Errc::unsupported, "the client requires an unsupported SCRAM extension");
  const auto user = take_value(rest, 'n');
  auto name = user ? read_name(*user) : std::nullopt;
  if (!name) return no_scram("the user's name cannot be read");
  asker.user = std::move(*name);
  const auto nonce = take_value(rest, 'r');
  if (!nonce || !is_nonce(*nonce)) return no_scram("the nonce cannot be read");
  client_nonce_ = *nonce;
  while (!rest.empty()) {
    const std::string_view extension = take_part(rest);
    if (extension.starts_with(kClientHostExtension))
      asker.extensions.client_host = extension.substr(kClientHostExtension.size());
    if (extension == kPlaintextExtension) asker.extensions.plaintext = true;
    if (extension.starts_with(kTokenGroupsExtension)) {
      asker.extensions.token_groups = decode_names(extension.substr(kTokenGroupsExtension.size()));
      if (!asker.extensions.token_groups) return no_scram("the user groups cannot be read");
    }
    if (extension.starts_with(kTokenFailureExtension))
      asker.extensions.token_failure =
          from_base64(extension.substr(kTokenFailureExtension.size())).value_or("");
    if (extension == "tokenauth=true")
      return fail(Errc::unsupported,
                  "delegation tokens are not supported; authenticate with a user name and password");
  }
  return asker;
}

std::string ScramServer::challenge(const Credential& credential, std::string_view nonce,
                                   std::optional<Credential> former) {
  ESC_ASSERT(!nonce.empty() && is_nonce(nonce));
  credential_ = credential;
  former_ = std::move(former);
  nonce_ = client_nonce_;
  nonce_ += nonce;
  // Some clients require the attributes in this order.
  server_first_ =
      "r=" + nonce_ + ",s=" + to_base64(credential.salt) + ",i=" + std::to_string(credential.iterations);
  return server_first_;
}

Result<std::string> ScramServer::finish(std::string_view client_final) {
  const std::string nonce = std::exchange(nonce_, {});  // each challenge allows one attempt
  if (client_final.size() > kScramBytesMax) return no_scram("it is too long");
  const std::size_t proof_at = client_final.rfind(",p=");
  if (proof_at == std::string_view::npos) return no_scram("it has no proof");
  const std::string_view unproven = client_final.substr(0, proof_at);
  const auto proof = from_base64(client_final.substr(proof_at + 3));
  std::string_view rest = unproven;
  const auto header = take_value(rest, 'c');
  const auto answered = take_value(rest, 'r');
  if (!header || !answered || !proof) return no_scram("its attributes cannot be read");
  if (*header != to_base64(header_) && *header != to_base64(kUsualHeader))
    return no_scram("its channel binding does not match the first message");
  // librdkafka up to 2.6.0 (as in Debian) prepends its own nonce again. The whole value is still checked.
  const bool ends_alike = injected_bug_ == InjectedBug::nonce_by_suffix && !nonce.empty() &&
                          answered->ends_with(std::string_view(nonce).substr(client_nonce_.size()));
  if (nonce.empty() || (*answered != nonce && *answered != client_nonce_ + nonce && !ends_alike))
    return fail(Errc::invalid_argument, "the client's nonce does not match the challenge");

  const std::string text = signed_text(client_first_bare_, server_first_, unproven);
  for (const Credential* const each : {&credential_, former_ ? &*former_ : nullptr}) {
    if (each == nullptr) continue;
    const std::string signature = hmac(each->hash, each->stored_key, text);
    if (proof->size() != signature.size())
      return no_scram("the proof has the wrong length for this mechanism");
    if (!same_secret(digest(each->hash, xor_bytes(*proof, signature)), each->stored_key)) continue;
    used_former_ = each != &credential_;
    return "v=" + to_base64(hmac(each->hash, each->server_key, text));
  }
  return fail(Errc::invalid_argument, "the user name or password is wrong");
}

Credential unknown_user(Hash hash, std::string_view key, std::string_view name, std::int32_t iterations) {
  const auto made = [&](std::string what) { return hmac(hash, key, what.append(name)); };
  // No client can know a preimage of these keys.
  return {.hash = hash,
          .iterations = iterations,
          .salt = made("salt of ").substr(0, kSaltBytes),
          .stored_key = made("stored key of "),
          .server_key = made("server key of ")};
}

ScramClient::ScramClient(Hash hash, std::string user, std::string password, std::string nonce,
                         std::string acts_for, NodeExtensions extensions)
    : hash_(hash),
      user_(std::move(user)),
      password_(std::move(password)),
      nonce_(std::move(nonce)),
      acts_for_(std::move(acts_for)),
      extensions_(std::move(extensions)) {}

std::string ScramClient::first() {
  first_bare_ = "n=" + written_name(user_) + ",r=" + nonce_;
  if (!extensions_.client_host.empty())
    first_bare_.append(",").append(kClientHostExtension).append(written_name(extensions_.client_host));
  if (extensions_.plaintext) first_bare_.append(",").append(kPlaintextExtension);
  if (extensions_.token_groups)
    first_bare_.append(",").append(kTokenGroupsExtension).append(encode_names(*extensions_.token_groups));
  if (!extensions_.token_failure.empty())
    first_bare_.append(",").append(kTokenFailureExtension).append(to_base64(extensions_.token_failure));
  return header_for(acts_for_) + first_bare_;
}

Result<std::string> ScramClient::respond(std::string_view challenge) {
  if (challenge.size() > kScramBytesMax) return no_scram("the server's challenge is too long");
  std::string_view rest = challenge;
  const auto nonce = take_value(rest, 'r');
  const auto salt_text = take_value(rest, 's');
  const auto salt = salt_text ? from_base64(*salt_text) : std::nullopt;
  const auto count = take_value(rest, 'i');
  if (!nonce || !salt || !count) return no_scram("the server's challenge cannot be read");
  if (!nonce->starts_with(nonce_) || nonce->size() == nonce_.size())
    return no_scram("the server's nonce does not extend the client's nonce");
  std::int32_t iterations = 0;
  const char* const end = count->data() + count->size();
  const auto [read_to, problem] = std::from_chars(count->data(), end, iterations);
  // A low count would help a rogue server guess the password, and a high count would stall this client.
  if (problem != std::errc() || read_to != end || iterations < kIterationsMin || iterations > kIterationsMax)
    return fail(Errc::unsupported, "the server requested a number of iterations outside the range " +
                                       std::to_string(kIterationsMin) + " to " +
                                       std::to_string(kIterationsMax));

  const std::string salted = salted_password(hash_, password_, *salt, iterations);
  const Credential credential = credential_of(hash_, salted, *salt, iterations);
  const std::string unproven = "c=" + to_base64(header_for(acts_for_)) + ",r=" + std::string(*nonce);
  const std::string text = signed_text(first_bare_, challenge, unproven);
  server_signature_ = hmac(hash_, credential.server_key, text);
  const std::string proof = xor_bytes(client_key(hash_, salted), hmac(hash_, credential.stored_key, text));
  return unproven + ",p=" + to_base64(proof);
}

Status ScramClient::verify(std::string_view server_final) const {
  const auto signature = take_value(server_final, 'v');
  if (server_signature_.empty() || !signature || !same_secret(*signature, to_base64(server_signature_)))
    return fail(Errc::corruption,
                "the server's SCRAM signature is invalid; check that the address belongs to the cluster");
  return {};
}

}  // namespace esc::auth
