// SPDX-License-Identifier: MIT
// Setter functions for the options that need more than storing a field or making one library call.
// Only the table in options.c refers to them.
#ifndef DAEMON_CONFIG_SETTERS_H
#define DAEMON_CONFIG_SETTERS_H

#include "options.h"

const char *option_set_group(const struct option_value *value);
const char *option_set_lease(const struct option_value *value);
const char *option_set_params_version(const struct option_value *value);
const char *option_set_value(const struct option_value *value);
const char *option_set_hold(const struct option_value *value);
const char *option_set_takeover(const struct option_value *value);
const char *option_add_voter(const struct option_value *value);
const char *option_set_witness(const struct option_value *value);
const char *option_set_hook(const struct option_value *value);
const char *option_set_alert_interval(const struct option_value *value);
const char *option_set_ask_after(const struct option_value *value);
const char *option_set_profile(const struct option_value *value);
const char *option_set_never(const struct option_value *value);
const char *option_set_preempt(const struct option_value *value);
const char *option_check_shards(const struct option_value *value);
const char *option_set_check(const struct option_value *value);
const char *option_require_path(const struct option_value *value);
const char *option_set_store(const struct option_value *value);
const char *option_set_observer(const struct option_value *value);
const char *option_set_memory(const struct option_value *value);
const char *option_set_transport(const struct option_value *value);
const char *option_add_link(const struct option_value *value);
const char *option_set_user(const struct option_value *value);
const char *option_set_keys(const struct option_value *value);
const char *option_set_tag(const struct option_value *value);
const char *option_set_listen(const struct option_value *value);
const char *option_set_status_listen(const struct option_value *value);
const char *option_set_allowed_host(const struct option_value *value);
const char *option_check_redis(const struct option_value *value);
const char *option_set_notify(const struct option_value *value);
const char *option_require_http(const struct option_value *value);
const char *option_set_topics(const struct option_value *value);
const char *option_check_broker(const struct option_value *value);
const char *option_set_log(const struct option_value *value);

#endif
