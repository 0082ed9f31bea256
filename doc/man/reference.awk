# SPDX-License-Identifier: MIT
# Makes libasyncactor(3) from the public headers. A declaration's comment follows it on the page.
function escaped(line) {
    gsub(/\\/, "\\e", line)
    gsub(/-/, "\\-", line)
    return line ~ /^[.']/ ? "\\&" line : line
}
function tell_text() {
    printf "%s", text
    text = ""
}
function tell_code() {
    if (code == "") return
    printf ".PP\n.nf\n.ft B\n%s.ft R\n.fi\n", code
    if (text != "") {
        print ".RS 4"
        tell_text()
        print ".RE"
    }
    code = ""
}
BEGIN {
    print ".\\\" SPDX-License-Identifier: MIT"
    print ".\\\" Made from the headers in include/asyncactor."
    print ".nh"
    print ".TH LIBASYNCACTOR 3 \"\" \"libasyncactor " version "\""
    print ".SH NAME\nlibasyncactor \\- membership, leader election and replicated objects"
    print ".SH SYNOPSIS\n.nf\n.B #include <asyncactor/actor.h>\n.B #include <asyncactor/member.h>\n.B #include <asyncactor/station.h>"
    print ".B #include <asyncactor/follow.h>\n.B #include <asyncactor/presence.h>\n.B #include <asyncactor/client.h>"
    print ".B #include <asyncactor/sharding.h>\n.B #include <asyncactor/strict.h>\n.B #include <asyncactor/voting.h>"
    print ".B #include <asyncactor/transport.h>\n.B #include <asyncactor/core.h>\n.PP"
    print ".B cc program.c $(pkg\\-config \\-\\-cflags \\-\\-libs asyncactor)\n.fi\n.SH DESCRIPTION"
}
FNR == 1 && NR > 1 {
    tell_code()
    tell_text()
    header = FILENAME
    sub(/.*\//, "", header)
    print ".SH " toupper(header)
}
FNR == 1 || NR == 2 || (/^#/ && !/^#define (actor_|ACTOR_VERSION_)/) || /^extern "C"/ || (/^}$/ && code == "") { next }
/^\/\/ --- / {
    tell_code()
    tell_text()
    gsub(/^\/\/ --- | -+$/, "")
    print ".SH " toupper(escaped($0))
    next
}
/^\/\// {
    if (code != "") tell_code()
    line = substr($0, 4)
    text = text (line == "" ? ".PP\n" : escaped(line) "\n")
    next
}
/^$/ {
    if (code != "") {
        tell_code()
    } else if (text != "") {
        print ".PP"
        tell_text()
    }
    next
}
{ code = code escaped($0) "\n" }
END {
    tell_code()
    print ".SH SEE ALSO\n.BR actord (8),\ndoc/library.md in the source tree"
}
