# SPDX-License-Identifier: MIT
# Makes libasyncactor(3) from actor.h: what stands above a declaration there stands below it here.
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
    print ".\\\" Made from include/asyncactor/actor.h."
    print ".nh"
    print ".TH LIBASYNCACTOR 3 \"\" \"libasyncactor " version "\""
    print ".SH NAME\nlibasyncactor \\- small groups of programs that agree on who does what"
    print ".SH SYNOPSIS\n.nf\n.B #include <asyncactor/actor.h>\n.PP"
    print ".B cc program.c $(pkg\\-config \\-\\-cflags \\-\\-libs asyncactor)\n.fi\n.SH DESCRIPTION"
}
FNR <= 2 || /^#/ || /^extern "C"/ || (/^}$/ && code == "") { next }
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
