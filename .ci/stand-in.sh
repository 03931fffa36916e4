# Shared by the scripts that make stand-ins for official images. A stand-in must have no program that the official image lacks,
# or tests would pass with it and fail for users.

base_image=$(sed -n 's/^ARG BASE_IMAGE=//p' Dockerfile)

# The label changes with the recipe, so that an engine keeps no outdated stand-in.
label=windtunnel.stand-in=$(cat .ci/stand-in.sh .ci/base-image tools/pinned-node/package.json ".ci/${0##*/}" | sha256sum | cut -c1-12)

# The lines of a Dockerfile that begin the stand-in of another image: the base image without its Node.
from_debian="FROM $base_image
RUN rm /usr/local/bin/node /usr/local/bin/docker-entrypoint.sh && userdel --remove node
ENTRYPOINT []"

# exit_if_present NAME: ends the script if the engine has the current stand-in, or an image of that name from elsewhere.
exit_if_present() {
  local found
  found=$(docker image inspect --format '{{json .Config.Labels}}' "$1" 2>/dev/null) || return 0
  # Every stand-in begins with `docker import`, which leaves this comment.
  if [[ $found != *"\"${label#*=}\""* && $(docker history --format '{{.Comment}}' "$1") == *'Imported from -' ]]; then return 0; fi
  echo "the image $1 is there already"
  exit 0
}
