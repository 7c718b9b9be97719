// The compiled part of fmt. Every Debian release has another version of libfmt.so and no static library, so
// the programs contain their own copy. FMT_HEADER_ONLY would compile that copy again in every bundle.
#include <fmt/format-inl.h>

// The templates that fmt's headers declare, but expect the library to instantiate.
namespace fmt::detail {

template dragonbox::decimal_fp<float> dragonbox::to_decimal(float) noexcept;
template dragonbox::decimal_fp<double> dragonbox::to_decimal(double) noexcept;
template std::locale locale_ref::get<std::locale>() const;
template thousands_sep_result<char> thousands_sep_impl<char>(locale_ref);
template char decimal_point_impl<char>(locale_ref);
#if FMT_VERSION >= 100000
template void vformat_to<char>(buffer<char>&, string_view, format_args, locale_ref);
#endif

}  // namespace fmt::detail
