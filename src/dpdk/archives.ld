/* DPDK's code needs SSE 4.2, also what it would run before main(). That goes into a section of its own, which device.cpp runs
   when DPDK is wanted and the processor can. meson.build renames the section to escd_dpdk_constructors. */
SECTIONS {
  escd_dpdk_init_array : { KEEP(*(SORT_BY_INIT_PRIORITY(.init_array.*))) KEEP(*(.init_array)) }
  /DISCARD/ : { *(.fini_array .fini_array.*) }
}
