// Keeps the CA and the nodes' certificates in the directory of esctl secure.
//
// The CA is esctl's own, with its key in the directory, or a company's. A company's key is never stored: a
// run either reads it from --ca-key, or writes certificate signing requests and takes the results in a later
// run.
#pragma once

#include <string>
#include <vector>

#include "certificate_authority.h"
#include "commands.h"
#include "json.h"
#include "secure_folder.h"
#include "secure_plan.h"

namespace esc::esctl {

inline constexpr const char* kCaKeyFile = "ca-key.pem";
inline constexpr const char* kCompanyCaFile = "company-ca.pem";  // exists only for a company's CA
// These are in the directory of each node.
inline constexpr const char* kCertificateFile = "certificate.pem";
inline constexpr const char* kRequestFile = "request.csr";
inline constexpr const char* kSignedFile = "signed.crt";
inline constexpr const char* kPendingFile = "not-installed";  // the node still has an earlier certificate

[[nodiscard]] Result<std::string> read_company_certificates(const CompanyCa& company);
// Adds the key of --ca-key, if that is given.
[[nodiscard]] Result<Identity> with_company_key(std::string certificates, const CompanyCa& company);
// Returns whether ca.pem contains all roots of these CA certificates.
[[nodiscard]] bool is_trusted(const SecureFolder& folder, const std::string& certificates);
// Records the CA of --ca-cert. In a new directory without that option, it makes esctl's own CA.
[[nodiscard]] Status choose_ca(const SecureFolder& folder, const SecurePlan& plan, const CompanyCa& company);
// Returns the CA that signs the nodes' certificates.
[[nodiscard]] Result<Identity> read_ca(const SecureFolder& folder, const CompanyCa& company);

// Returns the nodes whose certificate is missing or lacks one of their host names.
[[nodiscard]] SecurePlan without_certificate(const SecureFolder& folder, const SecurePlan& plan);
// Returns the nodes without a valid certificate from this CA.
[[nodiscard]] SecurePlan not_certified_by(const SecureFolder& folder, const SecurePlan& plan,
                                          const Identity& ca);
// Returns the nodes whose directory contains this file.
[[nodiscard]] SecurePlan with_file(const SecureFolder& folder, const SecurePlan& plan, const char* file);
// Gives these nodes new certificates for their keys. Returns the nodes whose request is not signed yet.
[[nodiscard]] Result<SecurePlan> certify(const SecureFolder& folder, const Identity& ca,
                                         const SecurePlan& nodes);
// Returns the instructions for getting the certificate signing requests of these nodes signed.
[[nodiscard]] std::string request_instructions(const SecureFolder& folder, const SecurePlan& nodes);
// Returns the paths of all requests that are not signed yet.
[[nodiscard]] Json requests_json(const SecureFolder& folder, const SecurePlan& plan);

}  // namespace esc::esctl
