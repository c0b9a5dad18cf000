__dockerhead__FROM rust:1.100-slim-trixie AS build
WORKDIR /src
__dockercopy__COPY . .
# The build cache is reused for the next image.
RUN --mount=type=cache,target=/usr/local/cargo/registry --mount=type=cache,target=/usr/local/cargo/git \
    --mount=type=cache,target=/src/target \
    cargo build --release && cp target/release/my-service /usr/local/bin/

FROM debian:trixie-slim
# TLS to S3 and other servers needs the CA certificates, which this base image lacks.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates && rm -rf /var/lib/apt/lists/*
COPY --from=build /usr/local/bin/my-service /usr/local/bin/
# Kubernetes needs a numeric user to verify runAsNonRoot. The service writes no files.
USER 65532:65532
# The loopback of a container can't be reached from outside.
ENV TREEWARDEN__LISTEN=0.0.0.0:8080 TREEWARDEN__OPERATE=0.0.0.0:9464
EXPOSE 8080 9464 7946/tcp 7946/udp
# The list form lets the service itself get SIGTERM. Give it time to stop: docker stop -t 120
ENTRYPOINT ["my-service"]
