# The options and settings of release 0.3.0, written as in commands.yaml and settings.yaml.
options:
  2fa reset: person! reason cluster
  alert ack: id!
  alert list: state=open|all cluster
  alert show: id!
  alert silence: node vmid kind for reason storage cluster
  alert snooze: id! for reason
  alert test: severity=notice|warning|error|critical cluster
  alert unsilence: id! reason cluster
  approval list: state=open|waiting|all
  approval show: id! part
  audit show: id person vmid action since until reads=yes|no page
  backup add: job schedule storage keep vmid reason cluster
  backup calendar: cluster
  backup cover: vmid job reason cluster
  backup delete: vmid! volume! node reason cluster
  backup jobs: cluster
  backup list: vmid cluster
  backup remove: job! reason cluster
  backup retention: job! keep! reason cluster
  backup run: vmid! storage reason cluster
  backup schedule: job! schedule! reason cluster
  backup test: vmid! from reason cluster
  can: action! vmid person cluster
  ceph noout: for! reason cluster
  ceph unset: reason cluster
  cluster status: cluster
  ct create: hostname! node vmid template storage disk cores memory start=yes|no replicate tags person sudo=yes|no expires docker=yes|no setup backup protection=yes|no address gateway bridge vlan address6 gateway6 reason cluster
  ct destroy: vmid! confirm replicas=delete|leave reason cluster
  ct list: node tag cluster
  ct migrate: vmid! target reason cluster
  ct protect: vmid! reason cluster
  ct reboot: vmid! timeout reason cluster
  ct recover: vmid! seen target reason cluster
  ct rename: vmid! hostname! reason cluster
  ct resize: vmid! cores memory disk volume swap reason cluster
  ct restore: vmid! from hostname node storage start=yes|no network=yes|no replace=yes|no confirm reason cluster
  ct show: vmid! graph=day|week|month cluster
  ct shutdown: vmid! timeout reason cluster
  ct start: vmid! reason cluster
  ct stop: vmid! reason cluster
  ct unlock: vmid! reason cluster
  ct unprotect: vmid! reason cluster
  deny: id! reason
  disk add: vmid! size! path storage backup=yes|no replicate=yes|no reason cluster
  disk attach: vmid! volume instead path backup=yes|no replicate=yes|no timeout reason cluster
  disk list: vmid! cluster
  disk move: vmid! storage! volume timeout reason cluster
  disk remove: vmid! volume reason cluster
  file restore: vmid! path! from! overwrite=yes|no reason cluster
  file show: vmid! path! from cluster
  file undo: run! reason cluster
  file versions: vmid! path! before cluster
  ha add: vmid! nodes strict=yes|no failback=yes|no reason cluster
  ha list: cluster
  ha remove: vmid! reason cluster
  ha set: vmid! nodes strict=yes|no failback=yes|no state=started|stopped|disabled|ignored reason cluster
  help: command
  node drain: node! for until down=yes|no reason cluster
  node list: cluster
  node reboot: node! down=yes|no reason cluster
  node return: node! reason cluster
  node show: node! graph=day|week|month cluster
  node shutdown: node! down=yes|no reason cluster
  node update: node! reboot=yes|no down=yes|no move=yes|no reason cluster
  person add: person! github! name reason cluster
  person list: cluster
  person prove: id! signature!
  person remove: person! reason cluster
  proxy add: domain! vmid port! address template reason cluster
  proxy list: cluster
  proxy remove: domain! reason cluster
  quorum: cluster details=yes|no
  readonly off: reason cluster
  readonly on: reason! for until cluster
  readonly show: ""
  recovery plan: cluster
  replication add: vmid! target! schedule reason cluster
  replication disable: job! reason cluster
  replication enable: job! reason cluster
  replication list: vmid cluster
  replication missing: cluster
  replication remove: job! reason cluster
  replication renew: job! reason cluster
  replication run: job! reason cluster
  rules check: cluster
  rules enforce: vmid! rule!=onboot|protection|swap|address|replication|backup reason cluster
  rules except: vmid! rule!=onboot|protection|swap|address|replication|backup reason! expires cluster
  rules fix: vmid rule=onboot|protection|swap|replication|backup reason cluster
  run cancel: id!
  run show: id!
  service log: vmid! unit! lines back cluster
  service restart: vmid! unit! reason cluster
  snapshot create: vmid! snapshot! description reason cluster
  snapshot delete: vmid! snapshot! reason cluster
  snapshot list: vmid! cluster
  snapshot retention: vmid keep reason cluster
  snapshot rollback: vmid! snapshot! start=yes|no reason cluster
  ssh extend: person! vmid! expires! reason cluster
  ssh grant: person! vmid! github expires sudo=yes|no stopped=refuse|wait jump=yes|no reason cluster
  ssh import: vmid! user person reason cluster
  ssh keep: person! reason cluster
  ssh keys: person
  ssh revoke: person! vmid account=keep|remove reason cluster
  ssh sync: person! vmid only=removals reason cluster
  ssh who: vmid! cluster
  storage space: node storage cluster
  system list: cluster
  system show: system!=ceph|san|network|vpn|storage|kubernetes|nodes|backups|space|web|services|copies cluster
  task list: vmid node failed=yes|no type since until cluster
  task show: id! cluster
  update check: node! cluster
  update list: node cluster
  vm create: hostname! node image person vmid storage disk cores memory start=yes|no replicate tags backup protection=yes|no address gateway bridge vlan address6 gateway6 reason cluster
  vm destroy: vmid! confirm replicas=delete|leave reason cluster
  vm list: node tag cluster
  vm migrate: vmid! target reason cluster
  vm protect: vmid! reason cluster
  vm reboot: vmid! timeout reason cluster
  vm recover: vmid! seen target reason cluster
  vm rename: vmid! hostname! reason cluster
  vm resize: vmid! cores memory disk volume reason cluster
  vm restore: vmid! from hostname node storage start=yes|no network=yes|no replace=yes|no confirm reason cluster
  vm show: vmid! graph=day|week|month cluster
  vm shutdown: vmid! timeout reason cluster
  vm start: vmid! reason cluster
  vm stop: vmid! reason cluster
  vm unprotect: vmid! reason cluster
  whoami: ""
settings:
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
  clusters.*.viaProxy: boolean = false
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
  clusters.*.watch.systems: string = "1min"
  clusters.*.watch.links: string = "5min"
  clusters.*.watch.backups: string = "1h"
  clusters.*.watch.slow: string = "1d"
  clusters.*.watch.storageFull: integer|string = 90
  clusters.*.watch.diskFull: integer|string = 90
  clusters.*.watch.driveWorn: integer|string = 10
  clusters.*.watch.ioStall: integer|string = 30
  clusters.*.watch.backupTooOld: string = "26h"
  clusters.*.watch.certificate: string = "14d"
  clusters.*.watch.replicationFailing: string = "15min"
  clusters.*.watch.systemsFailing: string = "5min"
  clusters.*.watch.blind: string = "2min"
  clusters.*.watch.hookSecret: string
  clusters.*.systems: object = {}
  clusters.*.systems.ignore: array = []
  clusters.*.systems.ignore[]: string
  clusters.*.systems.byTag: object
  clusters.*.systems.byTag.*: object
  clusters.*.systems.byTag.*.ignore: array = []
  clusters.*.systems.byTag.*.ignore[]: space|web|services|memory|copies
  clusters.*.systems.byTag.*.diskFull: integer|string
  clusters.*.systems.byTag.*.copyTooOld: string
  clusters.*.systems.peers: object = {}
  clusters.*.systems.peers.*: string
  clusters.*.systems.mustAnswer: object = {}
  clusters.*.systems.mustAnswer.*: string
  clusters.*.systems.web: object = {}
  clusters.*.systems.web.*: string|object
  clusters.*.systems.web.*.address: string
  clusters.*.systems.web.*.guest: integer
  clusters.*.systems.services: array = []
  clusters.*.systems.services[]: object
  clusters.*.systems.services[].guests: array = []
  clusters.*.systems.services[].guests[]: integer|string
  clusters.*.systems.services[].tags: array = []
  clusters.*.systems.services[].tags[]: string
  clusters.*.systems.services[].units: array
  clusters.*.systems.services[].units[]: string
  clusters.*.systems.kubernetes: object
  clusters.*.systems.kubernetes.url: string
  clusters.*.systems.kubernetes.token: string
  clusters.*.systems.kubernetes.ca: string
  clusters.*.systems.kubernetes.viaProxy: boolean = false
  clusters.*.systems.kubernetes.namespaces: array
  clusters.*.systems.kubernetes.namespaces[]: string
  clusters.*.systems.backups: object = {}
  clusters.*.systems.backups.elsewhere: object = {}
  clusters.*.systems.backups.elsewhere.*: string
  clusters.*.systems.backups.storeGuest: integer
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
  clusters.*.shell.copyHosts: object
  clusters.*.shell.copyHosts.*: object
  clusters.*.shell.copyHosts.*.host: string
  clusters.*.shell.copyHosts.*.port: integer = 22
  clusters.*.shell.copyHosts.*.hostKeys: array
  clusters.*.shell.copyHosts.*.hostKeys[]: string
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
  clusters.*.house.ct.disk: integer|string = 8
  clusters.*.house.ct.cores: integer = 1
  clusters.*.house.ct.memory: integer|string = 1024
  clusters.*.house.ct.swap: integer|string = 256
  clusters.*.house.ct.bridge: string = "vmbr0"
  clusters.*.house.ct.vlan: integer
  clusters.*.house.ct.address: string = "10.1.0.{vmid}/24"
  clusters.*.house.ct.gateway: string|object = "10.1.0.1"
  clusters.*.house.ct.gateway.*: string
  clusters.*.house.ct.address6: string
  clusters.*.house.ct.gateway6: string|object
  clusters.*.house.ct.gateway6.*: string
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
  clusters.*.house.vm: object
  clusters.*.house.vm.images: object = {}
  clusters.*.house.vm.images.*: object
  clusters.*.house.vm.images.*.url: string
  clusters.*.house.vm.images.*.checksum: string
  clusters.*.house.vm.images.*.format: qcow2|raw|vmdk
  clusters.*.house.vm.templates: object = {}
  clusters.*.house.vm.templates.*: integer
  clusters.*.house.vm.image: string
  clusters.*.house.vm.keysWithoutEnd: boolean = false
  clusters.*.house.vm.importStorage: string = "local"
  clusters.*.house.vm.range: array
  clusters.*.house.vm.storage: string
  clusters.*.house.vm.disk: integer|string = 20
  clusters.*.house.vm.cores: integer = 2
  clusters.*.house.vm.memory: integer|string = 2048
  clusters.*.house.vm.cpu: string = "x86-64-v2-AES"
  clusters.*.house.vm.upgrade: boolean = true
  clusters.*.house.rules: object = {}
  clusters.*.house.rules.onboot: boolean
  clusters.*.house.rules.protection: boolean
  clusters.*.house.rules.swap: boolean
  clusters.*.house.rules.address: boolean
  clusters.*.house.rules.replication: boolean
  clusters.*.house.rules.backup: boolean
  clusters.*.house.rules.rootLogin: boolean
  clusters.*.house.rules.sudo: boolean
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
  clusters.*.house.units: array = []
  clusters.*.house.units[]: object
  clusters.*.house.units[].guests: array
  clusters.*.house.units[].guests[]: integer
  clusters.*.house.units[].restart: array = []
  clusters.*.house.units[].restart[]: string
  clusters.*.house.units[].log: array = []
  clusters.*.house.units[].log[]: string
  clusters.*.house.proxy: object
  clusters.*.house.proxy.vmid: integer
  clusters.*.house.proxy.template: string
  clusters.*.house.proxy.templates: object = {}
  clusters.*.house.proxy.templates.*: string
  clusters.*.house.proxy.upstreams: array = []
  clusters.*.house.proxy.upstreams[]: string
  clusters.*.house.proxy.addresses: array = []
  clusters.*.house.proxy.addresses[]: string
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
  pbs.*.viaProxy: boolean = false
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
  scripts: object
  scripts.*: object
  scripts.*.summary: string
  scripts.*.file: string
  scripts.*.options: object
  scripts.*.options.*: object
  scripts.*.options.*.summary: string
  scripts.*.options.*.choices: array
  scripts.*.options.*.choices[]: string|integer|boolean
  scripts.*.options.*.min: integer
  scripts.*.options.*.max: integer
  scripts.*.options.*.pattern: string
  scripts.*.options.*.maxLength: integer
  scripts.*.options.*.default: string|integer|boolean
  scripts.*.guests: array|all
  scripts.*.guests[]: integer
  scripts.*.nodes: array|all
  scripts.*.nodes[]: string
  scripts.*.clusters: array
  scripts.*.clusters[]: string
  scripts.*.risk: routine|disruptive|destructive = "disruptive"
  scripts.*.timeout: string = "5min"
  scripts.*.alerts: array = []
  scripts.*.alerts[]: string
  scripts.*.output: private|card = "private"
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
  requestHours: number|string = 1
  store: object = {"file":"var/bascule.sqlite"}
  store.file: string
  store.url: string
  spread: boolean = false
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
  pagers: object = {}
  pagers.*: object
  pagers.*.service: ntfy|gotify|pagerduty|telegram|matrix|mattermost|teams|webhook
  pagers.*.url: string
  pagers.*.headers: object = {}
  pagers.*.headers.*: string
  pagers.*.ca: string
  pagers.*.fields: object = {}
  pagers.*.fields.*: string|integer
  pagers.*.severity: notice|warning|error|critical
  pagers.*.clusters: array = []
  pagers.*.clusters[]: string
  pagers.*.kinds: array = []
  pagers.*.kinds[]: string
  pagers.*.tags: array = []
  pagers.*.tags[]: string
  pagers.*.pools: array = []
  pagers.*.pools[]: string
  pagers.*.quiet: object
  pagers.*.quiet.from: string
  pagers.*.quiet.to: string
  pagers.*.quiet.days: array
  pagers.*.quiet.days[]: integer
  pagers.*.quiet.breakThrough: boolean = false
  pagers.*.mentions: array = []
  pagers.*.mentions[]: string
  deadMan: object
  deadMan.url: string
  log: trace|debug|info|warn|error|silent = "info"
