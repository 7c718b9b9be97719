// Bugs that are planted on purpose, so that the simulator can show that its checkers find them.
//
// The simulator and the tests have them. escd does not: it defines kBugInjectionEnabled as false, and the
// linker drops what stands behind a comparison.
#pragma once

namespace esc {

extern const bool kBugInjectionEnabled;

// The bug that somebody has asked for, if any. `InjectedBug` is an enum with the value `none`.
template <class InjectedBug>
class BugInjection {
 public:
  constexpr BugInjection() = default;
  constexpr BugInjection(InjectedBug injected_bug)
      : injected_bug_(injected_bug) {}  // options are set like any other

  friend bool operator==(const BugInjection& is_injected, InjectedBug injected_bug) {
    return kBugInjectionEnabled && is_injected.injected_bug_ == injected_bug;
  }

 private:
  InjectedBug injected_bug_ = InjectedBug::none;
};

}  // namespace esc
