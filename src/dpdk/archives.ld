/* DPDK's constructors need SSE 4.2, so they must not run before main(). This script moves them to a separate section, which
   device.cpp runs if DPDK is enabled and the CPU supports it. meson.build renames the section to escd_dpdk_constructors. */
SECTIONS {
  escd_dpdk_init_array : { KEEP(*(SORT_BY_INIT_PRIORITY(.init_array.*))) KEEP(*(.init_array)) }
  /DISCARD/ : { *(.fini_array .fini_array.*) }
}
