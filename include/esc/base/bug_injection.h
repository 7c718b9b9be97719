// Deliberate bugs, which the simulator injects to prove that the checkers detect such bugs.
//
// Injection works only in the simulator and in tests. The code of each bug is guarded by an equality test on
// a BugInjection. escd defines kBugInjectionEnabled as false, which makes all these tests false. The linker
// then removes the code of the bugs from escd.
#pragma once

namespace esc {

extern const bool kBugInjectionEnabled;

// Holds the selected bug, if any. `InjectedBug` is an enum with the value `none`.
template <class InjectedBug>
class BugInjection {
 public:
  constexpr BugInjection() = default;
  constexpr BugInjection(InjectedBug injected_bug)
      : injected_bug_(injected_bug) {}  // implicit, so that an enum value can be assigned

  friend bool operator==(const BugInjection& is_injected, InjectedBug injected_bug) {
    return kBugInjectionEnabled && is_injected.injected_bug_ == injected_bug;
  }

 private:
  InjectedBug injected_bug_ = InjectedBug::none;
};

}  // namespace esc
