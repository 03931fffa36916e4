FROM node:26-bookworm-slim
WORKDIR /app
COPY . .
# Where builds reach no registry, install the packages beforehand.
RUN test -d node_modules || npm install --omit=dev
USER 1000
EXPOSE 8080
CMD ["node", "server.js"]
