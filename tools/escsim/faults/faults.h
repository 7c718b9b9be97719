// Injects the scenario's faults. It chooses their kinds, times and targets at random within the fault budget,
// and clears all faults at the end.
#pragma once

#include <memory>
#include <vector>

#include "esc/base/prng.h"
#include "world/host.h"

namespace esc::escsim {

// Why some group has not taken in all nodes, but for one perhaps, with the disks that they have now, or
// nothing.
[[nodiscard]] std::string unsettled(const Scenario& scenario, const std::vector<std::unique_ptr<Host>>& hosts,
                                    const Host* but_for = nullptr);

class Faults {
 public:
  Faults(World& world, std::vector<std::unique_ptr<Host>>& hosts, Prng prng);

  void begin();
  // No more faults; what is blocked, broken, full or paused recovers at once.
  void heal();
  // Boots what is off and due. Called every few milliseconds.
  void supervise();
  // Kills the node, which then stays down until release().
  void hold_down(Host& host);
  void release(const Host& host) { states_[host.number() - 1].held_down = false; }
  // What must happen in this seed has happened.
  [[nodiscard]] bool done() const { return force_at_ == 0; }
  // Something has just happened at this node after which a fault hurts most.
  void on_moment(Host& host, Moment moment);
  // Takes the stages that the nodes are in. A fault often follows the beginning of a stage, which may be
  // short.
  void on_stages(Stages stages);

 private:
  using Strike = void (Faults::*)();
  void every(Nanos mean, Strike strike, Fault fault);
  void schedule(Nanos mean, Strike strike, Fault fault);
  void inject(Strike strike, Fault fault);
  void stop_leader(Host& host);
  void later(Nanos delay, void (Faults::*what)(Host&), Host& host);
  [[nodiscard]] bool ambush() {
    return world_.scenario.ambush_one_in > 0 && prng_.chance(1, world_.scenario.ambush_one_in);
  }
  [[nodiscard]] Host& another(const Host& host);
  void isolate(Host& host);
  void cut_power_briefly(Host& host);
  void stall_ambushed(Host& host);

  // A running node that may be disturbed, or null when the budget is used up.
  [[nodiscard]] Host* victim();
  [[nodiscard]] bool disturbed(const Host& host) const;

  void kill();
  void cut_power();
  void terminate();
  void pause();
  void partition();
  void reset();
  void stall();
  void break_disk();
  void fill_disk();
  void shift_wall();
  void shift_by_days(Host& host);
  void set_clock_right(Host& host);
  void trust_clock(Host& host);
  void step_clocks(Host& host);
  void copy();
  // Every group has been heard of, or leads, since the last start: others know of that.
  [[nodiscard]] bool remembered(const Host& host) const;
  void fill_disks();
  void cut_datagram_path();
  void sever();
  void let_through(Host& host);
  void cut_for_long(Host& host);
  void cut_links();
  // Returns the leader of a Raft group other than 0, with enough of its voters for a majority.
  [[nodiscard]] std::vector<Host*> choose_side();
  [[nodiscard]] Host* controller() const;
  void fuse();
  void replace();
  void renew();
  void rot();
  void spoil();
  void force_start();
  void give_up_others(Host& left);
  void empty_forgotten(Host& host);
  void resume(Host& host);
  void calm(Host& host);
  // Every node, but for one perhaps, has all of its data, and all that counts is known to be in order.
  [[nodiscard]] bool whole(const Host* but_for = nullptr) const;
  // No group counts it as a member, as far as any node that counts knows.
  [[nodiscard]] bool is_out(const Host& host) const;
  void reconnect(Host& host);
  void empty_disk(Host& host);

  World& world_;
  std::vector<std::unique_ptr<Host>>& hosts_;
  Prng prng_;
  bool active_ = false;
  struct State {
    Nanos boot_at = 0;  // when off
    bool was_running = false;
    bool isolated = false;
    bool boots_soon = false;
    bool held_down = false;
    Nanos empty_at = 0;              // of data that are void; 0: they are not
    std::uint32_t severed_from = 0;  // the number of that host
  };
  std::vector<State> states_;
  Nanos force_at_ = 0;  // 0: never, or it has happened
  Nanos force_again_after_ = kSecond;
  std::vector<std::pair<Strike, Fault>> kinds_;  // of this seed
  Stages stages_;
  Host* wrong_clock_ = nullptr;  // by days, or was so a moment ago
  WallMs wrong_by_ = 0;
  bool all_wrong_ = false;
  Nanos cut_off_until_ = 0;  // some node was, or slept
};

}  // namespace esc::escsim
