// SPDX-License-Identifier: MIT
#include "page_route.h"

#include "daemon/page/page.h"

#include <string.h>

void page_route_get(void *context, const struct request *request, struct response *response)
{
    const char *known = request_header(request, "If-None-Match");
    (void)context;
    response->page = &live_page;
    response->status = known != NULL && strstr(known, live_page.etag) != NULL ? 304 : 200;
}
