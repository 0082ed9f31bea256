# SPDX-License-Identifier: MIT
# The core for a Cortex-M4: `make` prints its sizes, `make run` runs it in qemu. A group of up to so many
# nodes, whose names have at most 32 bytes:
NODES = 5
LIMITS = -DCORE_RING_MAX=$(NODES) -DCORE_NODES_MIN=$(NODES) -DCORE_NAME_MAX=32 -DCORE_VALUE_MAX=8 \
	-DCORE_PACKET_MAX=512 -DCORE_MEMBERS_MAX=1 -DCORE_EFFECTS_MAX=8 -DCORE_HAS_NOTES=false \
	-DCORE_HAS_LEASE=0 -DCORE_HAS_PRESENCE=false
TOP = ../..
OUT = .
CC = arm-none-eabi-gcc
CFLAGS = -std=gnu11 -Os -fno-inline-functions-called-once -fno-partial-inlining -fno-tree-dominator-opts -flto \
	-mcpu=cortex-m4 -mthumb -ffunction-sections -fdata-sections -DNDEBUG $(LIMITS) \
	-I$(TOP)/src/core/firmware -I$(TOP)/include -I$(TOP)/src
# The firmware leaves out checkpoints, the steady leader and the member list.
CORE = $(filter-out %/checkpoint.c %/lease_query.c %/roster.c,$(wildcard $(addprefix $(TOP)/src/, \
	core/*.c core/base/*.c core/election/*.c core/membership/failure_detector.c \
	core/membership/node_cache.c core/wire/decode.c core/wire/encode.c core/wire/schema.c \
	base/format/cbor_reader.c core/firmware/*.c)))
OBJECTS = $(patsubst $(TOP)/%.c,$(OUT)/%.o,$(CORE))

all: $(OUT)/firmware.elf $(OUT)/core.elf
	arm-none-eabi-size $^

# The core alone, to be measured: without what nobody calls, and without the C library.
$(OUT)/core.elf: $(OBJECTS)
	$(CC) $(CFLAGS) -nostdlib -Wl,--gc-sections,--unresolved-symbols=ignore-all,-e,actor_core_init \
		$(foreach name,link hear timer proven leave due_ns leads_until_ns bytes,-Wl,-u,actor_core_$(name)) \
		-o $@ $^ 2>/dev/null

$(OUT)/firmware.elf: $(OBJECTS) main.c start.c board.ld
	$(CC) $(CFLAGS) --specs=rdimon.specs -T board.ld -Wl,--gc-sections -o $@ $(OBJECTS) main.c start.c -lm

$(OUT)/%.o: $(TOP)/%.c
	@mkdir -p $(@D)
	$(CC) $(CFLAGS) -c $< -o $@

run: $(OUT)/firmware.elf
	qemu-system-arm -M mps2-an386 -nographic -semihosting -kernel $<

.PHONY: all run
