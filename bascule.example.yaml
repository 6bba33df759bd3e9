# The config of Bascule. Copy it to bascule.yaml; `npm run bascule -- start` reads it.
# Unknown keys are refused with line and column. Every setting is explained in docs/reference/settings.md.
# Secrets stay out of this file: ${env:NAME} takes them from the environment, ${file:/path} from a file.

# To start with: monitor only. One chat platform, one cluster, a token that can only read. The bot changes nothing.
slack:
  botToken: ${env:SLACK_BOT_TOKEN}
  appToken: ${env:SLACK_APP_TOKEN}
clusters:
  home:
    urls: [https://192.0.2.11:8006, https://192.0.2.12:8006]
    token: ${env:PVE_TOKEN}
    fingerprints:
      - 00:11:22:33:44:55:66:77:88:99:AA:BB:CC:DD:EE:FF:00:11:22:33:44:55:66:77:88:99:AA:BB:CC:DD:EE:FF
      - FF:EE:DD:CC:BB:AA:99:88:77:66:55:44:33:22:11:00:FF:EE:DD:CC:BB:AA:99:88:77:66:55:44:33:22:11:00
    alerts: [{ slack: C0123456789 }]
people:
  alice: { slack: U0123456789, roles: [admin] }
readonly: true

# ----------------------------------------------------------------------------------------------------------------
# Everything below is for later. Take what you need into the blocks above: each key may be in the file only once.

# Discord instead of Slack, or both:
#
# discord:
#   botToken: ${env:DISCORD_BOT_TOKEN}
#   guild: '123456789012345678'                  # in quotes, or YAML rounds the number
#   shortMenu: true                              # /start only, without /ct start and /vm start

# Slack over HTTP instead of Socket Mode, when the bot is reachable from outside:
#
# slack:
#   botToken: ${env:SLACK_BOT_TOKEN}
#   signingSecret: ${env:SLACK_SIGNING_SECRET}   # instead of appToken
#   listen: { host: 127.0.0.1, port: 3000 }      # behind your own HTTPS proxy
#   publicUrl: https://bascule.example.org/slack/events

# A cluster with everything:
#
# clusters:
#   home:
#     urls: [https://ovh1.example.org:8006, https://ovh2.example.org:8006]
#     token: ${env:PVE_TOKEN}
#     ca: pve-root-ca.pem                        # /etc/pve/pve-root-ca.pem of any node, instead of fingerprints
#     zone: Europe/Paris
#     channels: [C0123456789]                    # here, commands are for this cluster
#     readonly: true                             # monitor only; nobody can allow changes in chat
#     sites: { Roubaix: [ovh1, ovh2], Strasbourg: [ovh3, ovh4] }
#     alerts:                                    # where the bot posts alerts; its schedules need it
#       - slack: C0123456789                     # warnings and worse, and the daily report
#         quiet: { from: '22:00', to: '07:00' }  # posted when it ends; with breakThrough: true, critical ones at once
#       - slack: C0987654321                     # critical ones at any hour, and somebody is mentioned
#         severity: critical
#         digest: false
#         mentions: [S0123456789]                # a group: S…, a person: U…, or here
#     approvals:                                 # requests that wait for approval; all of it has defaults
#       shownIn: [{ discord: '234567890123456789' }]  # also here, with their buttons
#       remind: 10min                            # those who can approve are mentioned
#       escalate: 30min                          # the card is also posted where alerts go
#       escalateTo: [S0123456789]                # and they are mentioned there
#     digest: { at: '08:00' }                    # once a day, in the zone above
#     watch:                                     # what is checked how often, and when the bot posts; all of it has defaults
#       status: 10s                              # nodes, HA and tasks
#       storageFull: 90                          # percent
#       backupTooOld: 26h
#       hookSecret: ${env:PVE_HOOK_SECRET}       # password for its webhooks; see hooks below
#     systems:                                   # only what the bot cannot find by itself
#       ignore: [network/ovh1/bond1]             # gone, or wanted so
#       peers: { site-b: Strasbourg }            # by OpenVPN common name or WireGuard public key
#       mustAnswer: { san: 192.0.2.50 }          # every node pings these
#       kubernetes:
#         url: https://k8s.example.org:6443
#         token: ${env:KUBERNETES_TOKEN}         # may only list
#         ca: kubernetes-ca.pem
#       backups:                                 # of what Proxmox does not back up
#         elsewhere: { key: in the office safe } # those that the bot cannot see
#     shell:                                     # the node account, for what the API cannot do: bascule setup node
#       key: ${env:NODE_KEY}                     # or ${file:bascule_ed25519}, or agent: /run/bascule/agent.sock
#       nodes:                                   # read the host keys on their consoles
#         ovh1: { host: 192.0.2.11, hostKeys: ['SHA256:AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA'] }
#         ovh2: { host: 192.0.2.12, hostKeys: ['SHA256:BBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBB'] }
#     house:                                     # defaults for new containers
#       ct:
#         range: [130, 199]
#         template: debian-13-standard
#         storage: local-zfs
#         disk: 8
#         cores: 1
#         memory: 1024
#         swap: 256
#         bridge: vmbr0
#         address: 10.1.0.{vmid}/24              # or dhcp, or a range; VLANs and IPv6: docs/reference/new-guests.md
#         gateway: 10.1.0.1
#         nameserver: 10.1.0.53
#         searchdomain: example.org
#         tags: [bascule]
#         replicateTo: [ovh3, ovh1]              # the first that is not the node of the container
#         replicateSchedule: '*/5'
#       rules: { backup: true, swap: false }     # the house rules that you choose: docs/reference/guest-settings.md
#       ssh:                                     # people's access to containers
#         lease: 8h                              # without for:; if written, also in place of a new container's 30 days
#         longest: 90d                           # never allows access with no end
#         sudo: true                             # people may ask for it; false: nobody gets sudo from the bot
#         jump: { node: ovh1, host: ovh1.example.org }   # jump host; host is its address for people outside
#         removedKeys: ask                       # ask before a key removed from GitHub is removed; default: apply
#       snapshots:                               # on a schedule; Bascule deletes only snapshots that it made
#         - { tags: [prod], keep: { hourly: 36h, daily: 5d, monthly: 2mo } }
#       proxy: { vmid: 101, template: site.conf, addresses: [203.0.113.10] }  # for proxy add: docs/reference/scripts.md
#       scripts: { base: scripts/base.sh }       # run once in new containers by name: ct create … setup:base
#       units:                                   # for service restart and service log, and their buttons on alerts
#         - { guests: [101], restart: [nginx], log: [nginx] }

# Your own scripts. Each is a command, here `script prune-logs`. Root of each node must allow it: docs/reference/scripts.md.
#
# scripts:
#   prune-logs:
#     summary: Delete old compressed logs
#     file: scripts/prune-logs.sh                # it runs as root, and gets its options as $1, $2 …
#     guests: [102, 103]                         # or nodes: [ovh1], or all
#     options:
#       days: { min: 1, max: 365, default: 14 }  # or choices: [a, b], or pattern: '[a-z]+'
#     risk: disruptive
#     timeout: 2min
#     alerts: [disk-full]                        # it is a button on these
#     output: card                               # the channel sees what it prints; default: private

# Who is who. One person has one line, however many accounts: votes count per person.
#
# people:
#   alice: { name: Alice, slack: U0123456789, discord: '234567890123456789', github: alice, roles: [admin] }
#   oscar: { slack: U1234567890, roles: [operator] }
# everyone: viewer                               # people who are not listed can read; default: none

# Where people's SSH keys are read. Without it: github.com, 60 requests an hour.
#
# github: { apiUrl: https://github.example.org/api/v3, token: '${env:GITHUB_TOKEN}' }

# Roles from Slack user groups and Discord roles, and roles of your own for your own policies:
#
# roles:
#   operator: { slackGroups: [S0123456789], discordRoles: ['345678901234567890'] }
#   sre: { includes: [operator] }

# Backup servers to monitor, each with its own token (role Audit on /):
#
# pbs:
#   vault:
#     cluster: home                              # its alerts go where that cluster's go
#     url: https://pbs.example.org:8007
#     token: ${env:PBS_TOKEN}
#     ca: pbs-ca.pem                             # or fingerprints

# With webhooks of PVE and PBS, alerts come sooner; `bascule setup pve` prints what to paste on PVE, and
# docs/reference/alerts.md has the lines for PBS.
# Each needs its own secret, as watch.hookSecret of its cluster or hookSecret of its PBS.
#
# hooks: { host: 0.0.0.0, port: 8765, publicUrl: 'https://bascule.example.org' }

# The bot's own schedules; without a line here each runs as docs/reference/settings.md lists it.
#
# automations:
#   key-drift: { schedule: '*/15 * * * *', budget: 20 }   # budget: requests a day and cluster
#   snapshots: { enabled: false }
#   backup-tests: {}                                      # off unless it stands here: boots each guest from its backup monthly

# How many approvals: team (default), lead, strict or solo; your own *.cedar files make it stricter. See docs/approvals.md.
#
# policy: { preset: strict, directory: /etc/bascule/policies }
# requestHours: 1                                # hours after which a request without approval expires
# limits: { commands: 30, changesPerGuest: 15 }  # for each account, so that a stolen one cannot flood the bot

# Where the bot stores its data, and how you monitor the bot itself. Relative paths start at this file.
#
# store: { file: var/bascule.sqlite }
# store: { url: '${env:DATABASE_URL}' }          # PostgreSQL, to survive the loss of its machine
# spread: false                                  # true: bots on one PostgreSQL share the clusters
# keys: var/keys                                 # keys of the bot; back them up, but not beside the store
# audit:                                         # anchors prove that no audit record is missing: bascule audit verify
#   anchor: { file: /mnt/elsewhere/bascule-audit.log, chat: { slack: C0123456789 }, every: 1h }
# health: { host: 127.0.0.1, port: 8080 }        # /healthz, /readyz and /metrics for Prometheus
# undelivered: 10min                             # then an alert goes to the other platform, if its cluster has alerts there
# pagers:                                        # chat wakes nobody: these do, for critical alerts. See docs/alerts.md
#   phone: { url: https://ntfy.sh, fields: { topic: '${env:NTFY_TOPIC}', priority: 5 } }
# deadMan: { url: "https://ping.example.org/abc" } # called every minute while the bot monitors
# log: info
