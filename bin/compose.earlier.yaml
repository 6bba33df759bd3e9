# bin/upgrade --back adds this to the files of the service, to run one command with the earlier image.
services:
  bascule:
    image: ${BASCULE_EARLIER_IMAGE:?}
    pull_policy: never
