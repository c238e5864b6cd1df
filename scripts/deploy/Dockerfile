# A peer in a container.
#
#   docker build -t grapevine -f scripts/deploy/Dockerfile .
#   docker run --rm -it -p 4001:4001 grapevine start --listen 0.0.0.0:4001 --announce ADDRESS-OF-THIS-MACHINE:4001 --data-dir /data
# The full image has the C compiler for the native kernels.
FROM node:26 AS build
WORKDIR /source
COPY . .
# Builds the package, which needs no other.
RUN npm ci

FROM node:26-slim
WORKDIR /app
COPY --from=build /source/dist ./
RUN mkdir /data /key && chown node /data /key
USER node
VOLUME /data
STOPSIGNAL SIGTERM
ENTRYPOINT ["node", "lib/cli/grapevine.cjs"]
CMD ["start", "--listen", "0.0.0.0:4001", "--data-dir", "/data"]
