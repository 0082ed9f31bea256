// SPDX-License-Identifier: MIT
// The status page (page.html and the files that it includes), which the script `embed` compiles
// into the programs. Agents serve it, and actor-sim embeds a simulation run in it.
#ifndef DAEMON_PAGE_PAGE_H
#define DAEMON_PAGE_PAGE_H

#include <stddef.h>

struct page {
    const char *html; // UTF-8, ends in NUL
    size_t len;
    const char *etag; // the HTTP ETag, including its quotes; changes with the page's content
    // The Content-Security-Policy. Allows only the page's own style and script, and requests to the
    // server that the page came from.
    const char *policy;
};

extern const struct page live_page;

#endif
