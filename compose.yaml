# docs/docker.md explains how to use this file. Put your own changes into compose.override.yaml.
services:
  bascule:
    build: .
    restart: unless-stopped
    read_only: true
    # A first process ignores Ctrl-C unless it handles that itself, and short commands do not.
    init: true
    # The bot recognises its own guest by the host name, and warns before a command stops that guest.
    uts: host
    working_dir: /data
    environment:
      # The bot then prints the commands of this set-up, and not those for `docker run`.
      BASCULE_COMPOSE: "1"
    volumes:
      # This one folder holds the config, the keys and the store.
      - type: bind
        source: ./data
        target: /data
        bind:
          # Docker would create it for root, and the bot could not write there.
          create_host_path: false
    tmpfs:
      # ssh remembers here which host keys you accepted during one command.
      - /home/node/.ssh:uid=1000,gid=1000,mode=700
