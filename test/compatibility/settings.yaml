# Settings of release 0.1.0 with their type and default; * is a name somebody chose, [] each entry of a list.
slack: object
slack.botToken: string
slack.appToken: string
slack.signingSecret: string
slack.listen: object
slack.listen.host: string = "127.0.0.1"
slack.listen.port: integer
slack.publicUrl: string
slack.command: string = "/pve"
slack.apiUrl: string = "https://slack.com/api/"
discord: object
discord.botToken: string
discord.guild: string
discord.apiUrl: string = "https://discord.com/api"
clusters: object
clusters.*: object
clusters.*.urls: array
clusters.*.urls[]: string
clusters.*.token: string
clusters.*.fingerprints: array
clusters.*.fingerprints[]: string
clusters.*.ca: string
clusters.*.zone: string = "UTC"
clusters.*.channels: array = []
clusters.*.channels[]: string
clusters.*.readonly: boolean = false
clusters.*.sites: object = {}
clusters.*.sites.*: array
clusters.*.sites.*[]: string
clusters.*.alerts: array = []
clusters.*.alerts[]: object
clusters.*.alerts[].slack: string
clusters.*.alerts[].severity: notice|warning|error|critical = "warning"
clusters.*.alerts[].kinds: array = []
clusters.*.alerts[].kinds[]: string
clusters.*.alerts[].tags: array = []
clusters.*.alerts[].tags[]: string
clusters.*.alerts[].pools: array = []
clusters.*.alerts[].pools[]: string
clusters.*.alerts[].mentions: array = []
clusters.*.alerts[].mentions[]: string
clusters.*.alerts[].quiet: object
clusters.*.alerts[].quiet.from: string
clusters.*.alerts[].quiet.to: string
clusters.*.alerts[].quiet.days: array
clusters.*.alerts[].quiet.days[]: integer
clusters.*.alerts[].quiet.breakThrough: boolean = false
clusters.*.alerts[].digest: boolean = true
clusters.*.alerts[].discord: string
clusters.*.alerts[].web: string
clusters.*.digest: object = {}
clusters.*.digest.at: string = "08:00"
clusters.*.approvals: object = {}
clusters.*.approvals.shownIn: array
clusters.*.approvals.shownIn[]: object
clusters.*.approvals.shownIn[].slack: string
clusters.*.approvals.shownIn[].discord: string
clusters.*.approvals.shownIn[].web: string
clusters.*.approvals.remind: string = "10min"
clusters.*.approvals.escalate: string = "30min"
clusters.*.approvals.escalateTo: array = []
clusters.*.approvals.escalateTo[]: string
clusters.*.watch: object = {}
clusters.*.watch.enabled: boolean = true
clusters.*.watch.status: string = "10s"
clusters.*.watch.resources: string = "30s"
clusters.*.watch.replication: string = "1min"
clusters.*.watch.health: string = "15min"
clusters.*.watch.links: string = "5min"
clusters.*.watch.backups: string = "1h"
clusters.*.watch.slow: string = "1d"
clusters.*.watch.storageFull: integer = 90
clusters.*.watch.backupTooOld: string = "26h"
clusters.*.watch.certificate: string = "14d"
clusters.*.watch.replicationFailing: string = "15min"
clusters.*.watch.blind: string = "2min"
clusters.*.watch.hookSecret: string
clusters.*.shell: object
clusters.*.shell.user: string = "bascule"
clusters.*.shell.key: string
clusters.*.shell.agent: string
clusters.*.shell.nodes: object
clusters.*.shell.nodes.*: object
clusters.*.shell.nodes.*.host: string
clusters.*.shell.nodes.*.port: integer = 22
clusters.*.shell.nodes.*.hostKeys: array
clusters.*.shell.nodes.*.hostKeys[]: string
clusters.*.shell.jump: object
clusters.*.shell.jump.host: string
clusters.*.shell.jump.port: integer = 22
clusters.*.shell.jump.user: string
clusters.*.shell.jump.hostKeys: array
clusters.*.shell.jump.hostKeys[]: string
clusters.*.house: object = {}
clusters.*.house.ct: object = {}
clusters.*.house.ct.range: array
clusters.*.house.ct.template: string = "debian-13-standard"
clusters.*.house.ct.storage: string = "local-zfs"
clusters.*.house.ct.disk: integer = 8
clusters.*.house.ct.cores: integer = 1
clusters.*.house.ct.memory: integer = 1024
clusters.*.house.ct.swap: integer = 256
clusters.*.house.ct.bridge: string = "vmbr0"
clusters.*.house.ct.address: string = "10.1.0.{vmid}/24"
clusters.*.house.ct.gateway: string = "10.1.0.1"
clusters.*.house.ct.nameserver: string
clusters.*.house.ct.searchdomain: string
clusters.*.house.ct.unprivileged: boolean = true
clusters.*.house.ct.onboot: boolean = true
clusters.*.house.ct.protection: boolean = true
clusters.*.house.ct.tags: array = ["bascule"]
clusters.*.house.ct.tags[]: string
clusters.*.house.ct.pool: string
clusters.*.house.ct.replicateTo: array = []
clusters.*.house.ct.replicateTo[]: string
clusters.*.house.ct.replicateSchedule: string = "*/5"
clusters.*.house.ssh: object = {}
clusters.*.house.ssh.lease: string = "8h"
clusters.*.house.ssh.longest: string = "90d"
clusters.*.house.ssh.sudo: boolean = true
clusters.*.house.ssh.jump: object
clusters.*.house.ssh.jump.node: string
clusters.*.house.ssh.jump.account: string = "bascule-jump"
clusters.*.house.ssh.jump.host: string
clusters.*.house.ssh.jump.port: integer = 22
clusters.*.house.ssh.removedKeys: ask|apply = "ask"
clusters.*.house.scripts: object = {}
clusters.*.house.scripts.*: string
clusters.*.house.snapshots: array
clusters.*.house.snapshots[]: object
clusters.*.house.snapshots[].vmids: array = []
clusters.*.house.snapshots[].vmids[]: integer
clusters.*.house.snapshots[].tags: array = []
clusters.*.house.snapshots[].tags[]: string
clusters.*.house.snapshots[].keep: object
clusters.*.house.snapshots[].keep.hourly: string
clusters.*.house.snapshots[].keep.daily: string
clusters.*.house.snapshots[].keep.weekly: string
clusters.*.house.snapshots[].keep.monthly: string
pbs: object
pbs.*: object
pbs.*.cluster: string
pbs.*.url: string
pbs.*.token: string
pbs.*.fingerprints: array
pbs.*.fingerprints[]: string
pbs.*.ca: string
pbs.*.every: string = "1min"
pbs.*.hookSecret: string
hooks: object
hooks.host: string = "127.0.0.1"
hooks.port: integer
hooks.publicUrl: string
github: object = {}
github.apiUrl: string = "https://api.github.com"
github.webUrl: string
github.token: string
github.ca: string
people: object = {}
people.*: object
people.*.name: string
people.*.slack: string
people.*.discord: string
people.*.web: string
people.*.github: string
people.*.roles: array = []
people.*.roles[]: string
roles: object = {}
roles.*: object
roles.*.includes: array = []
roles.*.includes[]: string
roles.*.slackGroups: array = []
roles.*.slackGroups[]: string
roles.*.discordRoles: array = []
roles.*.discordRoles[]: string
everyone: viewer|none = "none"
policy: object = {}
policy.preset: team|strict|solo = "team"
policy.directory: string
automations: object = {}
automations.*: object
automations.*.enabled: boolean = true
automations.*.schedule: string
automations.*.budget: integer
readonly: boolean = false
limits: object = {}
limits.commands: integer = 30
limits.clicks: integer = 60
limits.completions: integer = 300
limits.changesPerGuest: integer = 15
limits.waiting: integer = 20
requestHours: number = 1
store: object = {"file":"var/bascule.sqlite"}
store.file: string
store.url: string
keys: string = "var/keys"
audit: object = {}
audit.anchor: object = {}
audit.anchor.file: string
audit.anchor.webhook: object
audit.anchor.webhook.url: string
audit.anchor.webhook.secret: string
audit.anchor.chat: object
audit.anchor.chat.slack: string
audit.anchor.chat.discord: string
audit.anchor.every: string = "1h"
health: object
health.host: string = "127.0.0.1"
health.port: integer
undelivered: string = "10min"
deadMan: object
deadMan.url: string
log: trace|debug|info|warn|error|silent = "info"
