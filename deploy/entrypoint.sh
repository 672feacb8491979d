#!/bin/bash
# Starts hailmesh as the main process of a container.
#
# SHARE_API=1    The node serves its API on the loopback port of HAILMESH_API__ADDR. The
#                same port is opened on the container's own addresses and carried there,
#                so that a published port and the neighbours reach it. Every request
#                still needs the token and a known Host (HAILMESH_API__ALLOW_HOSTS).
# TOKEN_NAME=X   A token of the scope `read` is put into /tokens/X when the node serves,
#                for a Prometheus that mounts /tokens. The home itself is not shared.
# SHOW_START=1   The car stands at a rank, so its offers need not hide where its shift began.
set -eu

if [ -n "${SHARE_API:-}" ]; then
    port=${HAILMESH_API__ADDR##*:}
    for address in $(hostname -i); do
        case $address in
        127.* | *:*) ;; # loopback is where the node listens; IPv6 is not used here
        *) forward.pl "$address" "$port" & ;;
        esac
    done
fi

# Asks the running node for the token that only reads. What comes back is JSON on one line.
read_token() {
    exec 3<>"/dev/tcp/${HAILMESH_API__ADDR%:*}/${HAILMESH_API__ADDR##*:}" || return
    printf 'GET /v1/tokens HTTP/1.1\r\nHost: %s\r\nAuthorization: Bearer %s\r\nConnection: close\r\n\r\n' \
        "$HAILMESH_API__ADDR" "$(cat "$HAILMESH_HOME/api-token")" >&3
    sed -n 's/.*"read": *"\([0-9a-f]\{64\}\)".*/\1/p' <&3
}

if [ -n "${TOKEN_NAME:-}" ]; then
    (
        umask 077
        token=
        until [ -n "$token" ]; do
            sleep 0.5
            token=$(read_token 2>/dev/null) || true
        done
        printf '%s' "$token" >"/tokens/.$TOKEN_NAME"
        mv "/tokens/.$TOKEN_NAME" "/tokens/$TOKEN_NAME"
    ) &
fi

if [ -n "${SHOW_START:-}" ]; then
    until hailmesh offer --hide-start false >/dev/null 2>&1; do sleep 1; done &
fi

exec hailmesh "$@"
