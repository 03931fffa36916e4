# The image of all applications. WordPress and MariaDB are in it, and the others are mounted from .installed.
FROM node:26-bookworm-slim
RUN apt-get update \
  && DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends \
    curl git mariadb-server php-xml wordpress wordpress-theme-twentytwentythree \
  && rm -rf /var/lib/apt/lists/* \
  && a2enmod rewrite \
  && useradd --create-home app
