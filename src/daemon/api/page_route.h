// SPDX-License-Identifier: MIT
// The route of the status page.
#ifndef DAEMON_API_PAGE_ROUTE_H
#define DAEMON_API_PAGE_ROUTE_H

#include "daemon/http/server.h"

void page_route_get(void *context, const struct request *request, struct response *response);

#endif
