// SPDX-License-Identifier: MIT
// The vector table of a Cortex-M4. board.ld describes the memory of QEMU's mps2-an386 board.
#include <stdint.h>

extern uint32_t stack_top[];
void _start(void); // NOLINT(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): newlib's

__attribute__((noreturn)) static void stop(void)
{
    for (;;) {
    }
}

__attribute__((section(".vectors"), used)) static const void *const vectors[16] = {
    stack_top, _start, stop, stop, stop, stop, stop};
