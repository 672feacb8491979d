# The image of a node. Two ways to get the program into it:
#
#   docker build -t hailmesh:local .                       compiles inside, with BuildKit
#   docker build --target packaged -t hailmesh:local .     takes the newest archive of `deploy/package`: seconds
#
# Stages that are not asked for come last, because old builders build all before the target.

FROM debian:trixie-slim AS base
# Nothing is installed, so that this needs no network but for the images themselves.
# The slim image has no root certificates, without which a node cannot join a co-op.
COPY --from=buildpack-deps:trixie-curl /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/ca-certificates.crt
RUN install -d -m 0700 -o 10001 -g 10001 /data /tokens
COPY deploy/entrypoint.sh deploy/forward.pl /usr/local/bin/
# COPY keeps the modes of the clone, which a strict umask closes to other users.
RUN chmod 0755 /usr/local/bin/entrypoint.sh /usr/local/bin/forward.pl
USER 10001:10001
ENV HAILMESH_HOME=/data
VOLUME /data
# QUIC and TCP of the peers. The API stays on loopback inside the container.
EXPOSE 4001/udp 4001/tcp
HEALTHCHECK --interval=10s --timeout=5s --start-period=20s --retries=3 \
    CMD ["hailmesh", "status", "--json"]
STOPSIGNAL SIGTERM
ENTRYPOINT ["entrypoint.sh"]
CMD ["--help"]

FROM base AS packaged
ARG PACKAGE=target/packages/hailmesh_*.tar.gz
ADD ${PACKAGE} /opt/
USER root
# A program for a newer system, or for another processor, ends the build here.
RUN newest=$(ls -d /opt/hailmesh_*_"$(dpkg --print-architecture)" | sort -V | tail -n 1) \
    && ln -s "$newest/usr/bin/hailmesh" /usr/local/bin/hailmesh \
    && hailmesh --version
USER 10001:10001

FROM rust:1.100-trixie AS build
RUN apt-get update -q && apt-get install -q -y --no-install-recommends brotli npm
WORKDIR /src
COPY Cargo.toml Cargo.lock ./
COPY crates crates
COPY migrations migrations
COPY tests tests
COPY deploy deploy
RUN rustup target add wasm32-unknown-unknown
# Compose builds its trial city with the profile `quick`.
ARG PROFILE=release
# Compose runs two such builds at once, and Cargo's lock of its registry lies outside the cache.
RUN --mount=type=cache,target=/usr/local/cargo/registry,sharing=locked \
    --mount=type=cache,target=/src/target,sharing=locked \
    cargo build --locked --profile "$PROFILE" -p hailmesh --features postgres \
    && install -m 0755 "target/$PROFILE/hailmesh" /usr/local/bin/hailmesh \
    && deploy/bundle /usr/local/share/hailmesh/bundle

FROM base AS compiled
COPY --from=build /usr/local/bin/hailmesh /usr/local/bin/hailmesh
COPY --from=build /usr/local/share/hailmesh /usr/local/share/hailmesh
