// A simulated administrator that revokes and restores the guest user's access under load, by every available
// method. The guest verifies that an acknowledged revocation applies immediately on all nodes.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "clients/authenticating_producer.h"
#include "clients/client.h"
#include "esc/auth/acl.h"
#include "esc/wire/api/alter_user.h"

namespace esc::escsim {

class AclAdministrator final : public Client {
 public:
  AclAdministrator(World& world, std::uint32_t host_number, std::string name, Prng prng,
                   std::shared_ptr<Standing> guest);
  // Returns true once the client has stopped and restored all of the guest's access.
  [[nodiscard]] bool quiet() const override { return restored_ == kWays; }

 private:
  // Access is finally restored in this order, because the user must exist before it can get permissions.
  enum class Way : std::uint8_t { deletion, lock, password, rule, denial };
  static constexpr std::uint8_t kWays = 5;
  static constexpr std::uint8_t kPreparations = 6;
  using Done = std::function<void(wire::ErrorCode)>;

  Nanos work(Nanos now) override;
  // What has to be there before the first right can be taken away, step by step.
  void prepare();
  void take();
  void taken(wire::ErrorCode code);
  void give(Way way, Done done);

  // `look` finds the outcome in an answer.
  template <class Response, class Request, class Look>
  void ask(const Request& request, std::int16_t version, Look look, Done done);
  void finalize(Done done);
  void switch_authorization_on(Done done);
  // With the password, unless that is empty.
  void alter_user(wire::AlterUserRequest request, const std::string& password, Done done);
  void add_acls(const std::vector<auth::Acl>& rules, Done done);
  // The guest's own. Not found: there was none.
  void remove_acls(auth::Permission permission, Done done);

  std::shared_ptr<Standing> guest_;
  bool asking_ = false;
  Nanos next_ = 0;
  std::uint8_t prepared_ = 0;
  std::uint8_t restored_ = 0;
  Way way_ = Way::deletion;
  bool taking_ = false;  // asked for, and not answered yet: it is asked for again
  bool has_taken_ = false;
  bool reconnected_ = false;
  std::string password_;  // that the guest's user has, or is getting
  std::uint32_t passwords_ = 0;
  // When a change was last asked for whose answer is lost: it may come true later. 0: never.
  Nanos gift_lost_at_ = 0;
  Nanos taking_lost_at_ = 0;
};

}  // namespace esc::escsim
