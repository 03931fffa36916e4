# One image with three roles: a node of a cluster (`windtunnel node ...`), an agent (`windtunnel agent ...`) and the harness
# (`windtunnel run ...`). It is built without a network: all that it runs comes from the build's context.
#
# `windtunnel image` makes a context with just what is needed, from a checkout or an installed package, and adds the packages of scenarios
# in a last step. `docker build .` works in a checkout too, after `npm ci`; that image also has the smaller packages of development.
ARG BASE_IMAGE=node:26-bookworm-slim

FROM ${BASE_IMAGE}
LABEL windtunnel.image=1
ENV NODE_ENV=production NODE_COMPILE_CACHE=/app/.compile-cache
# A base image may have chosen another user.
USER 0:0
WORKDIR /app
# Folder of Windtunnel in the context.
ARG APP=.
COPY ${APP} /app
RUN mkdir -p .compile-cache /data /results && chown 1000:1000 .compile-cache /data /results
# By number, because a base image may lack the name. It owns its data, the results of runs and the compile cache, and nothing else.
USER 1000:1000
RUN node bin/windtunnel.js --version
# A short run under load, so that what nodes, links, readers and harness come to need is in the cache, and not only what they need to
# start: compiling it took so much of the first seconds that requests timed out. It runs as the image's user, whose number is part of
# where Node looks for the cache. Its outcome does not matter: the machine may be busy, and agents also work on a Node that is too old for
# the reference cluster.
RUN node bin/windtunnel.js run steady --duration 6s --links on --results /tmp/warm-up >/dev/null 2>&1; rm -rf /tmp/warm-up
EXPOSE 7401 7404
HEALTHCHECK --interval=5s --timeout=3s --start-period=10s CMD ["node", "/app/bin/healthcheck.js"]
STOPSIGNAL SIGTERM
ENTRYPOINT ["node", "/app/bin/windtunnel.js"]
CMD ["--help"]
