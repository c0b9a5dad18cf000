__dockerhead__FROM rust:1.100-slim-trixie AS build
WORKDIR /src
__dockercopy__COPY . .
RUN --mount=type=cache,target=/usr/local/cargo/registry --mount=type=cache,target=/usr/local/cargo/git \
    --mount=type=cache,target=/src/target \
    cargo build --release && cp target/release/my-service /usr/local/bin/

FROM debian:trixie-slim
# TLS to S3 and other servers needs the CA certificates, which this base image lacks.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates && rm -rf /var/lib/apt/lists/*
COPY --from=build /usr/local/bin/my-service /usr/local/bin/
# Kubernetes needs a numeric user to verify runAsNonRoot.
USER 65532:65532
# Mount a volume at /data that this user can write, or set TREEWARDEN__DATABASE_URL. The image has no
# such directory on purpose: files in a container are lost when it is replaced.
ENV TREEWARDEN__DATA_DIR=/data TREEWARDEN__OPERATE=0.0.0.0:9464
# glibc's allocator otherwise keeps freed memory in up to eight arenas for each core.
ENV MALLOC_ARENA_MAX=2
EXPOSE 8080 9464
# Platforms such as Cloud Run set PORT. With exec, the service itself gets SIGTERM. Give it time to
# stop: docker stop -t 120
ENTRYPOINT ["sh", "-c", "TREEWARDEN__LISTEN=${TREEWARDEN__LISTEN:-0.0.0.0:${PORT:-8080}} exec my-service \"$@\"", "--"]
