// Deliberate bugs that the simulator injects to prove that its checkers detect them.
//
// Injection works only in the simulator and tests. escd defines kBugInjectionEnabled as false, so every
// comparison with a BugInjection is false and the linker removes the code that it guards.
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
