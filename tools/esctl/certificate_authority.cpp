#include "certificate_authority.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/bn.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <cstring>
#include <ctime>
#include <memory>
#include <utility>

#include "esc/base/random_bytes.h"
#include "esc/base/text.h"
#include "esc/base/wall_clock.h"
#include "esc/pki/identity.h"

namespace esc::esctl {

namespace {

constexpr std::size_t kCommonNameBytesMax = 64;  // X.520
constexpr std::size_t kSerialBytes = 16;
constexpr int kSecurityLevel = 2;  // Debian's default, which rejects SHA-1 and RSA below 2,048 bits
constexpr std::time_t kYear = 365L * 24 * 3600;
constexpr std::time_t kClocksDiffer = 3600;

template <auto kFree>
struct FreeBy {
  template <class T>
  void operator()(T* object) const {
    kFree(object);
  }
};
using Text = std::unique_ptr<BIO, FreeBy<BIO_free>>;
using Certificate = std::unique_ptr<X509, FreeBy<X509_free>>;
using Extension = std::unique_ptr<X509_EXTENSION, FreeBy<X509_EXTENSION_free>>;
using Key = std::unique_ptr<EVP_PKEY, FreeBy<EVP_PKEY_free>>;

std::unexpected<Error> failed(const std::string& what) {
  const unsigned long code = ERR_peek_last_error();
  const char* const why = code == 0 ? nullptr : ERR_reason_error_string(code);
  ERR_clear_error();
  return fail(Errc::invalid_argument, why == nullptr ? what : what + " (" + why + ")");
}

Text reader_of(const std::string& text) {
  return Text(BIO_new_mem_buf(text.data(), static_cast<int>(text.size())));
}

std::string text_in(BIO* text) {
  char* data = nullptr;
  const long bytes = BIO_get_mem_data(text, &data);
  return {data, static_cast<std::size_t>(bytes)};
}

Certificate read_certificate(const std::string& pem) {
  return Certificate(PEM_read_bio_X509(reader_of(pem).get(), nullptr, nullptr, nullptr));
}

// Nobody is asked for a password at the terminal.
Key read_key(const std::string& pem) {
  return Key(PEM_read_bio_PrivateKey(
      reader_of(pem).get(), nullptr, [](char*, int, int, void*) { return -1; }, nullptr));
}

std::string in_pem(X509* certificate) {
  const Text text(BIO_new(BIO_s_mem()));
  PEM_write_bio_X509(text.get(), certificate);
  return text_in(text.get());
}

std::string in_pem(EVP_PKEY* key) {
  const Text text(BIO_new(BIO_s_mem()));
  PEM_write_bio_PrivateKey(text.get(), key, nullptr, nullptr, 0, nullptr, nullptr);
  return text_in(text.get());
}

pki::Certificates all_in(const std::string& pem) {
  return pki::read_certificates({.bytes = pem}).value_or(pki::Certificates());
}

std::string name_text(const X509_NAME* name) {
  const Text text(BIO_new(BIO_s_mem()));
  X509_NAME_print_ex(text.get(), name, 0, XN_FLAG_RFC2253);
  return shown(text_in(text.get()));
}

bool name_subject(X509_NAME* subject, std::string_view name) {
  const std::string text(cut(name, kCommonNameBytesMax));
  return X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8,
                                    reinterpret_cast<const unsigned char*>(text.c_str()), -1, -1, 0) == 1;
}

// Nobody else gives the number: it is random, and positive.
bool give_number(X509* certificate) {
  std::string bytes = random_bytes(kSerialBytes);
  bytes[0] = static_cast<char>((bytes[0] & 0x3f) | 0x40);
  const std::unique_ptr<BIGNUM, FreeBy<BN_free>> value(BN_bin2bn(
      reinterpret_cast<const unsigned char*>(bytes.data()), static_cast<int>(bytes.size()), nullptr));
  return value != nullptr && BN_to_ASN1_INTEGER(value.get(), X509_get_serialNumber(certificate)) != nullptr;
}

// With a subject, a key and a time, and without a signature. Null: OpenSSL cannot.
Certificate draft(std::string_view name, EVP_PKEY* key, std::time_t end) {
  Certificate certificate(X509_new());
  const bool done =
      certificate != nullptr && X509_set_version(certificate.get(), X509_VERSION_3) == 1 &&
      give_number(certificate.get()) && name_subject(X509_get_subject_name(certificate.get()), name) &&
      ASN1_TIME_set(X509_getm_notBefore(certificate.get()), std::time(nullptr) - kClocksDiffer) != nullptr &&
      ASN1_TIME_set(X509_getm_notAfter(certificate.get()), end) != nullptr &&
      X509_set_pubkey(certificate.get(), key) == 1;
  return done ? std::move(certificate) : nullptr;
}

bool extend(X509* certificate, X509* issuer, int what, const char* value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  X509V3_set_ctx_nodb(&context);
  const Extension extension(X509V3_EXT_conf_nid(nullptr, &context, what, value));
  return extension != nullptr && X509_add_ext(certificate, extension.get(), -1) == 1;
}

// An address, or else a name.
GENERAL_NAME* name_of(const std::string& host) {
  GENERAL_NAME* const name = GENERAL_NAME_new();
  if (ASN1_OCTET_STRING* const address = a2i_IPADDRESS(host.c_str()); address != nullptr) {
    GENERAL_NAME_set0_value(name, GEN_IPADD, address);
    return name;
  }
  ERR_clear_error();
  ASN1_IA5STRING* const text = ASN1_IA5STRING_new();
  ASN1_STRING_set(text, host.data(), static_cast<int>(host.size()));
  GENERAL_NAME_set0_value(name, GEN_DNS, text);
  return name;
}

Extension alternative_names(std::span<const std::string> hosts) {
  GENERAL_NAMES* const names = GENERAL_NAMES_new();
  for (const std::string& host : hosts) sk_GENERAL_NAME_push(names, name_of(host));
  Extension extension(X509V3_EXT_i2d(NID_subject_alt_name, 0, names));
  GENERAL_NAMES_free(names);
  return extension;
}

// Clients ignore the common name.
std::vector<std::string> missing_names(X509* certificate, std::span<const std::string> hosts) {
  std::vector<std::string> missing;
  for (const std::string& host : hosts) {
    constexpr int kNoAddress = -2;
    int found = X509_check_ip_asc(certificate, host.c_str(), 0);
    if (found == kNoAddress)
      found = X509_check_host(certificate, host.data(), host.size(), X509_CHECK_FLAG_NEVER_CHECK_SUBJECT,
                              nullptr);
    if (found != 1) missing.push_back(shown(host));
  }
  return missing;
}

// Verifies the certificate as a client does that trusts the roots among `authorities`. Returns its chain
// without the root.
Result<std::string> verified_chain(const pki::Identity& server, const pki::Certificates& authorities) {
  const std::unique_ptr<X509_STORE, FreeBy<X509_STORE_free>> roots(X509_STORE_new());
  const auto free_stack = [](STACK_OF(X509) * all) { sk_X509_free(all); };
  const std::unique_ptr<STACK_OF(X509), decltype(free_stack)> others(sk_X509_new_null());
  for (const pki::Certificate& each : authorities) {
    if (pki::is_issued_by(each, each)) X509_STORE_add_cert(roots.get(), each.get());
    sk_X509_push(others.get(), each.get());
  }
  for (const pki::Certificate& each : server.chain) sk_X509_push(others.get(), each.get());
  const std::unique_ptr<X509_STORE_CTX, FreeBy<X509_STORE_CTX_free>> check(X509_STORE_CTX_new());
  X509* const own = server.chain.front().get();
  X509_STORE_CTX_init(check.get(), roots.get(), own, others.get());
  X509_STORE_CTX_set_default(check.get(), "ssl_server");
  X509_VERIFY_PARAM_set_auth_level(X509_STORE_CTX_get0_param(check.get()), kSecurityLevel);
  if (X509_verify_cert(check.get()) != 1) {
    ERR_clear_error();
    return fail(
        Errc::invalid_argument,
        fmt::format("clients would reject it: {}. Its issuer is {}. Check that this is the CA of --ca-cert, "
                    "that no intermediate certificate is missing, and that the CA may sign these names",
                    X509_verify_cert_error_string(X509_STORE_CTX_get_error(check.get())),
                    name_text(X509_get_issuer_name(own))));
  }
  STACK_OF(X509)* const chain = X509_STORE_CTX_get0_chain(check.get());
  std::string pem = in_pem(own);
  for (int i = 1; i + 1 < sk_X509_num(chain); ++i) pem += in_pem(sk_X509_value(chain, i));
  return pem;
}

}  // namespace

Result<Identity> make_ca(std::string_view name) {
  ERR_clear_error();
  const Key key(EVP_EC_gen("P-256"));
  const Certificate certificate =
      key == nullptr ? nullptr : draft(name, key.get(), std::time(nullptr) + kCaYears * kYear);
  X509* const own = certificate.get();
  const bool done = own != nullptr && X509_set_issuer_name(own, X509_get_subject_name(own)) == 1 &&
                    extend(own, own, NID_basic_constraints, "critical,CA:TRUE,pathlen:0") &&
                    extend(own, own, NID_key_usage, "critical,keyCertSign,cRLSign") &&
                    extend(own, own, NID_subject_key_identifier, "hash") &&
                    X509_sign(own, key.get(), EVP_sha256()) > 0;
  if (!done) return failed("cannot create the CA");
  return Identity{.certificate = in_pem(own), .key = in_pem(key.get())};
}

Result<std::string> read_ca_certificates(std::span<const pki::KeyStore> stores) {
  pki::Certificates all;
  std::string pem;
  for (const pki::KeyStore& store : stores) {
    const auto read = pki::read_certificates(store);
    if (!read) return std::unexpected(read.error());
    for (const pki::Certificate& each : *read) {
      if (X509_check_ca(each.get()) == 0)
        return failed(
            fmt::format("{} contains {}, which is not a CA certificate. Pass only the certificates of the "
                        "issuing CA and its parent CAs to --ca-cert",
                        shown(store.name), name_text(X509_get_subject_name(each.get()))));
      if (pem.contains(in_pem(each.get()))) continue;
      pem += in_pem(each.get());
      all.push_back(each);
    }
  }
  for (const pki::Certificate& each : all) {
    if (std::ranges::none_of(all, [&](const auto& issuer) { return pki::is_issued_by(each, issuer); }))
      return failed(
          fmt::format("the certificate of the CA {} is missing, and clients need the chain up to the "
                      "root: add it with another --ca-cert FILE",
                      name_text(X509_get_issuer_name(each.get()))));
  }
  if (roots_in(pem).empty()) return failed("the root certificate is missing: add it with --ca-cert FILE");
  return pem;
}

Result<std::string> read_ca_key(const pki::KeyStore& store, const std::string& certificates) {
  if (const auto keys = pki::read_private_keys(store); !keys) return std::unexpected(keys.error());
  const auto issuer = pki::read_identity({.bytes = certificates}, store, wall_ms());
  if (!issuer)
    return failed(shown(store.name) +
                  " is not the key of any CA certificate. Specify the matching certificate with --ca-cert");
  for (const pki::Certificate& each : issuer->chain) {
    if (const Status status = pki::check_validity(each, wall_ms()); !status)
      return failed(status.error().message + ". Specify a valid CA certificate with --ca-cert");
  }
  return in_pem(issuer->key.get());
}

std::string roots_in(const std::string& certificates) {
  std::string roots;
  for (const pki::Certificate& each : all_in(certificates)) {
    if (pki::is_issued_by(each, each)) roots += in_pem(each.get());
  }
  return roots;
}

Result<std::string> make_key() {
  const Key key(EVP_EC_gen("P-256"));
  if (key == nullptr) return failed("cannot generate a private key");
  return in_pem(key.get());
}

Result<std::string> sign_server(const Identity& ca, std::span<const std::string> hosts,
                                const std::string& key) {
  const auto signer = pki::read_identity({.bytes = ca.certificate}, {.bytes = ca.key}, wall_ms());
  if (!signer) return failed("the CA's certificate and key do not match");
  X509* const issuer = signer->chain.front().get();
  const Key own_key = read_key(key);
  if (own_key == nullptr) return failed("the node's key cannot be read");
  if (hosts.empty()) return failed("a certificate needs at least one host name");
  std::time_t end = std::time(nullptr) + kNodeYears * kYear;
  for (const pki::Certificate& each : signer->chain) {
    std::tm ca_end{};
    if (ASN1_TIME_to_tm(X509_get0_notAfter(each.get()), &ca_end) == 1) end = std::min(end, ::timegm(&ca_end));
  }
  const Certificate certificate = draft(hosts.front(), own_key.get(), end);
  X509* const own = certificate.get();
  // Without a digest, OpenSSL takes the default of the key: SHA-256, or none for Ed25519.
  const bool done = own != nullptr && X509_set_issuer_name(own, X509_get_subject_name(issuer)) == 1 &&
                    extend(own, issuer, NID_basic_constraints, "critical,CA:FALSE") &&
                    extend(own, issuer, NID_key_usage, "critical,digitalSignature") &&
                    extend(own, issuer, NID_ext_key_usage, "serverAuth") &&
                    extend(own, issuer, NID_authority_key_identifier, "keyid,issuer") &&
                    X509_add_ext(own, alternative_names(hosts).get(), -1) == 1 &&
                    X509_sign(own, signer->key.get(), nullptr) > 0;
  if (!done) return failed("cannot create a certificate for " + shown(hosts.front()));
  return in_pem(own);
}

Result<std::string> make_request(std::span<const std::string> hosts, const std::string& key) {
  ERR_clear_error();
  const Key own_key = read_key(key);
  if (own_key == nullptr || hosts.empty())
    return failed("a certificate signing request needs the node's key and a host name");
  const Extension names = alternative_names(hosts);
  const Extension usage(X509V3_EXT_conf_nid(nullptr, nullptr, NID_ext_key_usage, "serverAuth"));
  STACK_OF(X509_EXTENSION)* const extensions = sk_X509_EXTENSION_new_null();
  sk_X509_EXTENSION_push(extensions, names.get());
  sk_X509_EXTENSION_push(extensions, usage.get());
  const std::unique_ptr<X509_REQ, FreeBy<X509_REQ_free>> request(X509_REQ_new());
  const Text text(BIO_new(BIO_s_mem()));
  const bool done = name_subject(X509_REQ_get_subject_name(request.get()), hosts.front()) &&
                    X509_REQ_set_pubkey(request.get(), own_key.get()) == 1 &&
                    X509_REQ_add_extensions(request.get(), extensions) == 1 &&
                    X509_REQ_sign(request.get(), own_key.get(), EVP_sha256()) > 0 &&
                    PEM_write_bio_X509_REQ(text.get(), request.get()) == 1;
  sk_X509_EXTENSION_free(extensions);
  if (!done) return failed("cannot create a certificate signing request for " + shown(hosts.front()));
  return text_in(text.get());
}

Result<std::string> check_server(const pki::KeyStore& signed_file, const std::string& key,
                                 std::span<const std::string> hosts, const std::string& ca_certificates) {
  const auto reject = [&](const std::string& problem) {
    return fail(Errc::invalid_argument, fmt::format("{}: {}", shown(signed_file.name), problem));
  };
  if (const auto read = pki::read_certificates(signed_file); !read) return std::unexpected(read.error());
  const auto server = pki::read_identity(signed_file, {.bytes = key}, wall_ms());
  if (!server)
    return reject("the certificate is not for this node's key. Have the CA sign this node's request");
  if (const Status status = pki::check_validity(server->chain.front(), wall_ms()); !status)
    return reject(status.error().message +
                  ". Check this machine's clock, or have the CA sign the request again");
  if (const Status status = pki::check_for_server(*server, wall_ms()); !status)
    return reject(status.error().message);
  if (const auto missing = missing_names(server->chain.front().get(), hosts); !missing.empty())
    return reject(
        fmt::format("the certificate lacks the subject alternative names {}. Have the CA include all "
                    "names of the request",
                    fmt::join(missing, ", ")));
  auto chain = verified_chain(*server, all_in(ca_certificates));
  if (!chain) return reject(chain.error().message);
  return chain;
}

bool has_names(const std::string& certificate, std::span<const std::string> hosts) {
  const Certificate read = read_certificate(certificate);
  const bool has_all = read != nullptr && missing_names(read.get(), hosts).empty();
  ERR_clear_error();
  return has_all;
}

Result<WallMs> end_of_certificate(const std::string& certificate) {
  ERR_clear_error();
  const Certificate read = read_certificate(certificate);
  std::tm end{};
  if (read == nullptr || ASN1_TIME_to_tm(X509_get0_notAfter(read.get()), &end) != 1)
    return failed("the certificate cannot be read");
  return static_cast<WallMs>(::timegm(&end)) * 1000;
}

}  // namespace esc::esctl
