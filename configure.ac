# SPDX-License-Identifier: MIT
# Finds the compiler and the libraries; what is wanted and missing ends it with a plain sentence.
AC_PREREQ([2.71])
AC_INIT([asyncactor], [0.15.0])
AC_CONFIG_SRCDIR([include/asyncactor/actor.h])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_MACRO_DIRS([build-aux])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects -Wall])
AM_SILENT_RULES([yes])

AC_PROG_CC
AM_PROG_AR
LT_INIT
AC_CHECK_TOOL([OBJCOPY], [objcopy])
PKG_PROG_PKG_CONFIG

# 64-bit file sizes and inode numbers on 32-bit systems. The width of time_t stays the system's own
# (64 bits on Debian 13 and musl), because it is part of the ABI of the libraries below.
AC_SYS_LARGEFILE
AC_CHECK_HEADER([sys/queue.h], [],
    [AC_MSG_ERROR([sys/queue.h is missing: musl does not include it; on Alpine, install bsd-compat-headers.])])
# Two manual pages are written by a program of this build.
AC_ARG_VAR([EMULATOR], [runs the programs of a cross build, which otherwise lacks two manual pages])
AM_CONDITIONAL([CAN_RUN_PROGRAMS], [test "x$cross_compiling" != xyes || test -n "$EMULATOR"])

bootstrap_hint="./bootstrap --no-build installs or lists all that is needed."

# ACTOR_LIBRARY(VARIABLE, MODULE >= VERSION, DEBIAN-PACKAGE, WAY-OUT)
AC_DEFUN([ACTOR_LIBRARY],
    [PKG_CHECK_MODULES([$1], [$2], [], [
        AS_IF([test -z "$PKG_CONFIG"], [AC_MSG_ERROR([pkg-config is missing. $bootstrap_hint])])
        wanted="$2"
        module=${wanted%% *}
        AS_IF([$PKG_CONFIG --exists "$module"],
            [found=$($PKG_CONFIG --modversion "$module")
            AC_MSG_ERROR([$module $found is too old: install $2, which Debian 12 has$4.])],
            [AC_MSG_ERROR([$2 is missing: install the Debian package $3$4. $bootstrap_hint])])])])

# The optional parts. An explicit --enable-PART or --with-sim overrides --enable-core-only.
AC_ARG_ENABLE([core-only],
    [AS_HELP_STRING([--enable-core-only],
        [build the beacon agent alone: no service failover, strict groups, directory or actor-sim])])
AS_IF([test "x$enable_core_only" = xyes], [parts_default=no], [parts_default=yes])

# ACTOR_PART(NAME, DESCRIPTION) adds --disable-NAME, the conditional WITH_NAME and the macro WITHOUT_NAME.
AC_DEFUN([ACTOR_PART],
    [AC_ARG_ENABLE([$1], [AS_HELP_STRING([--disable-$1], [leave out $2])], [], [enable_$1=$parts_default])
    AS_IF([test "x$enable_$1" = xno], [AC_DEFINE(m4_toupper([WITHOUT_$1]), [1], [Built with --disable-$1.])])
    AM_CONDITIONAL(m4_toupper([WITH_$1]), [test "x$enable_$1" != xno])])
ACTOR_PART([service], [service failover])
ACTOR_PART([strict], [strict groups])
ACTOR_PART([directory], [the directory and the bloc server])
AM_CONDITIONAL([WITH_ALL_PARTS],
    [test "x$enable_service" != xno && test "x$enable_strict" != xno && test "x$enable_directory" != xno])
# Both `actorctl run` and `actorctl lock` supervise a command.
AM_CONDITIONAL([WITH_RUNNER], [test "x$enable_service" != xno || test "x$enable_strict" != xno])

# A library that only an absent part uses is not needed.
AS_IF([test "x$enable_service" = xno], [with_mnl=no])
AS_IF([test "x$enable_strict" = xno], [with_sqlite=no])
AS_IF([test "x$enable_directory" = xno], [with_hiredis=no])

# What the core and the library stand on.
AC_SEARCH_LIBS([llround], [m])
ACTOR_LIBRARY([UV], [libuv >= 1.44], [libuv1-dev])
ACTOR_LIBRARY([CBOR], [libcbor >= 0.8], [libcbor-dev])
ACTOR_LIBRARY([JANSSON], [jansson >= 2.14], [libjansson-dev])

# Transports that need a library of their own.
AC_ARG_WITH([mqtt],
    [AS_HELP_STRING([--without-mqtt], [leave out the MQTT transport (Paho MQTT C)])],
    [], [with_mqtt=yes])
AS_IF([test "x$with_mqtt" != xno], [
    missing="Paho MQTT C is missing: install the Debian package libpaho-mqtt-dev, or leave the MQTT transport out with --without-mqtt. $bootstrap_hint"
    AC_CHECK_HEADER([MQTTAsync.h], [], [AC_MSG_ERROR([$missing])])
    save_LIBS=$LIBS
    AC_SEARCH_LIBS([MQTTAsync_createWithOptions], [paho-mqtt3as],
        [PAHO_LIBS=-lpaho-mqtt3as], [AC_MSG_ERROR([$missing])])
    LIBS=$save_LIBS
    ACTOR_LIBRARY([OPENSSL], [openssl >= 3.0], [libssl-dev],
        [, or leave the MQTT transport out with --without-mqtt])
    AC_DEFINE([HAVE_MQTT], [1], [The MQTT transport is built.])
    PC_REQUIRES="$PC_REQUIRES openssl"
])
AC_SUBST([PAHO_LIBS])
AM_CONDITIONAL([HAVE_MQTT], [test "x$with_mqtt" != xno])

AC_ARG_WITH([serf],
    [AS_HELP_STRING([--without-serf], [leave out the Serf transport (msgpack-c)])],
    [], [with_serf=yes])
AS_IF([test "x$with_serf" != xno], [
    # Version 6 renamed the pkg-config module.
    PKG_CHECK_EXISTS([msgpack-c], [msgpack_module=msgpack-c], [msgpack_module=msgpack])
    ACTOR_LIBRARY([MSGPACK], [$msgpack_module >= 3.1], [libmsgpack-dev],
        [, or leave the Serf transport out with --without-serf])
    AC_DEFINE([HAVE_SERF], [1], [The Serf transport is built, and with it MessagePack.])
    PC_REQUIRES="$PC_REQUIRES $msgpack_module"
])
AM_CONDITIONAL([HAVE_SERF], [test "x$with_serf" != xno])

# One that needs none.
AC_ARG_WITH([udp],
    [AS_HELP_STRING([--without-udp], [leave out the transport over UDP multicast])],
    [], [with_udp=yes])
AS_IF([test "x$with_udp" != xno], [AC_DEFINE([HAVE_UDP], [1], [The udp transport is built.])])
AM_CONDITIONAL([HAVE_UDP], [test "x$with_udp" != xno])

# actord answers bloc's clients over HTTP.
AC_ARG_WITH([microhttpd],
    [AS_HELP_STRING([--without-microhttpd], [leave out the HTTP listener of actord (libmicrohttpd)])],
    [], [with_microhttpd=yes])
AS_IF([test "x$with_microhttpd" != xno],
    [ACTOR_LIBRARY([HTTP], [libmicrohttpd >= 0.9.75], [libmicrohttpd-dev],
        [, or leave the HTTP listener out with --without-microhttpd])])
AM_CONDITIONAL([HAVE_HTTP], [test "x$with_microhttpd" != xno])

# actord reads a file of settings.
AC_ARG_WITH([confuse],
    [AS_HELP_STRING([--without-confuse], [leave out the configuration file of actord (libconfuse)])],
    [], [with_confuse=yes])
AS_IF([test "x$with_confuse" != xno],
    [ACTOR_LIBRARY([CONFUSE], [libconfuse >= 3.3], [libconfuse-dev],
        [, or leave the configuration file out with --without-confuse])
    AS_IF([test "x$enable_service" != xno],
        [ACTOR_LIBRARY([EXPAT], [expat >= 2.2], [libexpat1-dev],
            [, or leave service failover out with --disable-service])])])
AM_CONDITIONAL([HAVE_CONFUSE], [test "x$with_confuse" != xno])

# actord keeps the directory of a group in a Redis.
AC_ARG_WITH([hiredis],
    [AS_HELP_STRING([--without-hiredis], [leave out the directory in a Redis (hiredis)])],
    [], [with_hiredis=yes])
AS_IF([test "x$with_hiredis" != xno], [
    ACTOR_LIBRARY([HIREDIS], [hiredis >= 0.14], [libhiredis-dev],
        [, or leave the directory in a Redis out with --without-hiredis])
    AC_DEFINE([HAVE_HIREDIS], [1], [actord speaks with a Redis.])
])
AM_CONDITIONAL([HAVE_HIREDIS], [test "x$with_hiredis" != xno])

# Sealed packets, and hashes of the simulator's traces.
AC_ARG_WITH([sodium],
    [AS_HELP_STRING([--without-sodium], [leave out sealed groups and actor-sim (libsodium)])],
    [], [with_sodium=yes])
AS_IF([test "x$with_sodium" != xno], [
    ACTOR_LIBRARY([SODIUM], [libsodium >= 1.0.18], [libsodium-dev],
        [, or leave sealed groups and actor-sim out with --without-sodium])
    PC_REQUIRES="$PC_REQUIRES libsodium"
])
AM_CONDITIONAL([HAVE_SODIUM], [test "x$with_sodium" != xno])
# Traffic between the members of a strict group is always encrypted.
AM_CONDITIONAL([HAVE_STRICT_GROUPS], [test "x$enable_strict" != xno && test "x$with_sodium" != xno])

# Members of strict groups keep what they have promised in files.
AC_ARG_WITH([sqlite],
    [AS_HELP_STRING([--without-sqlite], [let strict groups keep nothing in files (SQLite)])],
    [], [with_sqlite=yes])
AS_IF([test "x$with_sqlite" != xno], [
    ACTOR_LIBRARY([SQLITE], [sqlite3 >= 3.40], [libsqlite3-dev],
        [, or let strict groups keep nothing in files with --without-sqlite])
    PC_REQUIRES="$PC_REQUIRES sqlite3"
])
AM_CONDITIONAL([HAVE_SQLITE], [test "x$with_sqlite" != xno])

# actorctl asks agents over HTTP; actord tells programs of events by it, and asks after their health.
AC_ARG_WITH([curl],
    [AS_HELP_STRING([--without-curl], [leave out actorctl, and the HTTP client of actord (libcurl)])],
    [], [with_curl=yes])
AS_IF([test "x$with_curl" != xno], [
    ACTOR_LIBRARY([CURL], [libcurl >= 7.87], [libcurl4-openssl-dev],
        [, or leave actorctl and the HTTP client out with --without-curl])
    AC_DEFINE([HAVE_CURL], [1], [actord has an HTTP client.])
])
AM_CONDITIONAL([HAVE_CURL], [test "x$with_curl" != xno])

# actorctl vip changes addresses through rtnetlink.
AC_ARG_WITH([mnl],
    [AS_HELP_STRING([--without-mnl], [leave out the floating address, actorctl vip (libmnl)])],
    [], [with_mnl=$with_curl])
AS_IF([test "x$with_mnl" != xno], [
    ACTOR_LIBRARY([MNL], [libmnl >= 1.0.4], [libmnl-dev],
        [, or leave actorctl vip out with --without-mnl])
    AC_DEFINE([HAVE_MNL], [1], [actorctl has the vip command.])
])
AM_CONDITIONAL([HAVE_MNL], [test "x$with_mnl" != xno])

# The units of service failover run actorctl, which needs the agent's HTTP API.
AM_CONDITIONAL([WITH_SERVICE_UNITS],
    [test "x$enable_service" != xno && test "x$with_curl" != xno && test "x$with_microhttpd" != xno])

# With sd-bus, actorctl serve watches units at less cost.
AS_IF([test "x$enable_service" != xno],
    [PKG_CHECK_MODULES([SYSTEMD], [libsystemd >= 241],
        [AC_DEFINE([HAVE_SYSTEMD], [1], [actorctl has sd-bus.])], [:])])

AC_ARG_WITH([sim],
    [AS_HELP_STRING([--without-sim], [leave out actor-sim and the tests that stand on it])],
    [], [with_sim=$parts_default])
AM_CONDITIONAL([HAVE_SIM], [test "x$with_sim" != xno && test "x$with_sodium" != xno])

# The tests: without a word they are built where Check is there.
AC_ARG_WITH([check],
    [AS_HELP_STRING([--with-check], [insist on the unit tests (Check)])],
    [], [with_check=maybe])
AS_CASE([$with_check],
    [yes], [ACTOR_LIBRARY([CHECK], [check >= 0.15], [check])],
    [maybe], [PKG_CHECK_MODULES([CHECK], [check >= 0.15], [with_check=yes], [with_check=no])])
AM_CONDITIONAL([HAVE_CHECK], [test "x$with_check" = xyes])

# For the static files of a release, which build-aux/static.sh links.
AC_ARG_ENABLE([standalone],
    [AS_HELP_STRING([--enable-standalone],
        [find the certificate authorities of any distribution, and ignore nsswitch.conf])])
AM_CONDITIONAL([STANDALONE], [test "x$enable_standalone" = xyes])

# For those who work on it.
AC_ARG_ENABLE([werror],
    [AS_HELP_STRING([--enable-werror], [let a compiler warning end the build])])
AS_IF([test "x$enable_werror" = xyes], [HOUSE_CFLAGS="-Werror"])

AC_ARG_WITH([sanitizers],
    [AS_HELP_STRING([--with-sanitizers=LIST],
        [build with sanitizers: "address,undefined" or "thread"])],
    [], [with_sanitizers=no])
AS_IF([test "x$with_sanitizers" != xno], [
    HOUSE_LDFLAGS="-fsanitize=$with_sanitizers"
    HOUSE_CFLAGS="$HOUSE_CFLAGS $HOUSE_LDFLAGS -fno-sanitize-recover=all -fno-omit-frame-pointer"
    save_LDFLAGS=$LDFLAGS
    LDFLAGS="$LDFLAGS $HOUSE_LDFLAGS"
    AC_MSG_CHECKING([whether $CC links with -fsanitize=$with_sanitizers])
    AC_LINK_IFELSE([AC_LANG_PROGRAM], [AC_MSG_RESULT([yes])], [
        AC_MSG_RESULT([no])
        AC_MSG_ERROR([$CC cannot build with --with-sanitizers=$with_sanitizers.])
    ])
    LDFLAGS=$save_LDFLAGS
])
AC_SUBST([HOUSE_CFLAGS])
AC_SUBST([HOUSE_LDFLAGS])

# The version and the switches are compiler flags and lists of files, whose changes make does not notice.
# So a directory that is configured again links anew, and also compiles anew if a macro has changed.
AC_CONFIG_COMMANDS_PRE([AS_IF([test -f Makefile && test -f libtool], [
    rm -f lib*.la
    AS_IF([grep -qxF "DEFS = $DEFS" Makefile], [],
        [find doc examples src tests transports \( -name '*.o' -o -name '*.lo' \) -exec rm -f {} + 2>/dev/null])
])])

AC_SUBST([PC_REQUIRES]) # what a program needs that is linked statically, beside what all need
AC_CONFIG_FILES([Makefile
                 asyncactor.pc:src/lib/install/asyncactor.pc.in
                 asyncactor-config.cmake:src/lib/install/asyncactor-config.cmake.in
                 asyncactor-config-version.cmake:src/lib/install/asyncactor-config-version.cmake.in])
AC_OUTPUT
