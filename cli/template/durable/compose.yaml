# Three identical replicas and their PostgreSQL server, for one machine.
#
#   $ docker build __dockercontext__-t my-service .
#   $ export POSTGRES_PASSWORD=choose-one
#   $ docker compose up --detach
#   $ docker compose ps                        # shows the HTTP port of each replica
#   $ docker compose up --detach --scale app=5

services:
  app:
    image: my-service
    pull_policy: never
    deploy: {replicas: 3}
    environment:
      TREEWARDEN__DATABASE_URL: postgres://app@database/app?sslmode=disable
      TREEWARDEN__CLUSTER: postgres
      PGPASSWORD: ${POSTGRES_PASSWORD:?set a password for the database}
    ports: ["127.0.0.1::8080"]
    read_only: true
    restart: unless-stopped
    stop_grace_period: 2m
    depends_on:
      database: {condition: service_healthy}

  database:
    image: postgres:17
    environment:
      POSTGRES_USER: app
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?set a password for the database}
    volumes: ["database:/var/lib/postgresql/data"]
    restart: unless-stopped
    healthcheck:
      test: [CMD, pg_isready, --host=127.0.0.1, --username=app]
      interval: 2s
      retries: 30

volumes:
  database:
