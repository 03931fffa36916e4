FROM node:26-bookworm-slim
COPY vendor /node_modules
COPY api.mjs /
STOPSIGNAL SIGKILL
CMD ["node", "/api.mjs"]
