// SPDX-License-Identifier: MIT
// The floating addresses of a service, as one resource.
#include "resource.h"

#include "base/os/clock.h"

static void read_addresses(const struct resource *resource, struct address_set *set)
{
    const json_t *list = json_object_get(resource->definition, "addresses");
    set->count = 0;
    set->are_secondary = json_is_true(json_object_get(resource->definition, "secondary"));
    for (size_t i = 0; i < json_array_size(list); i++) {
        // actord has validated the texts.
        address_set_add(set, json_string_value(json_array_get(list, i)),
                        resource_text(resource, "device"));
    }
}

static void init(struct resource *resource)
{
    read_addresses(resource, &resource->addresses);
}

// New addresses are added at once, because resources of the same reload may need them. The next
// monitor reports a failure.
static bool update(struct resource *resource)
{
    struct address_set next;
    read_addresses(resource, &next);
    if (address_set_check(&next, resource->cause) != 0) {
        return false;
    }
    address_set_replace(&resource->addresses, &next);
    // An agent that needs secondary addresses still needs them for its stop.
    resource->addresses.are_secondary |= next.are_secondary;
    if (resource->may_run) {
        address_set_hold(&resource->addresses, resource->view->until_ns);
    }
    return true;
}

static enum resource_status hold(struct resource *resource)
{
    int64_t next_ns = address_set_hold(&resource->addresses, resource->view->until_ns);
    resource->interval_ns = next_ns - clock_boottime_ns();
    resource->interval_ns = resource->interval_ns > NS_PER_MS ? resource->interval_ns : NS_PER_MS;
    resource->has_external_fault =
        next_ns == 0 && address_set_check(&resource->addresses, resource->cause) != 0;
    return next_ns != 0 ? RESOURCE_RUNNING : RESOURCE_FAILED;
}

static enum resource_status start(struct resource *resource)
{
    resource->has_external_fault = address_set_check(&resource->addresses, resource->cause) != 0;
    return resource->has_external_fault ? RESOURCE_FAILED : hold(resource);
}

static void halt(struct resource *resource)
{
    address_set_remove(&resource->addresses);
}

static enum resource_status stop(struct resource *resource)
{
    halt(resource);
    return RESOURCE_STOPPED;
}

// Reads the addresses again, because a subnet may have moved to another device.
static enum resource_status probe(struct resource *resource)
{
    init(resource);
    return address_set_check(&resource->addresses, resource->cause) == 0 &&
                   address_set_prepare(&resource->addresses, resource->cause) == 0
               ? RESOURCE_STOPPED
               : RESOURCE_ABSENT;
}

const struct resource_kind vip_kind = {.name = "vip",
                                       .type = ITEM_ADDRESSES,
                                       .is_instant = true,
                                       .init = init,
                                       .update = update,
                                       .start = start,
                                       .monitor = hold,
                                       .stop = stop,
                                       .probe = probe,
                                       .halt = halt};
