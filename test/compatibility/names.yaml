# What release 0.1.0 lets others write down: in scripts, policies, alert routes, dashboards, and on nodes.
# Nothing here is changed or taken away; a release adds its own.

# Each line as it is typed behind `bascule`.
terminal:
  - demo --port 8080 --pve 8.4
  - start --config b.yaml --health 9000
  - --config b.yaml start
  - setup slack --config b.yaml
  - setup discord --config b.yaml
  - setup pve --config b.yaml --cluster off --pve 8.4 --for snapshot --for ct
  - setup node --config b.yaml --cluster off --public-key k.pub --vmids 100-199,205 --from 10.0.0.5,10.0.0.6 --script
  - setup node --config b.yaml --ansible roles/bascule
  - setup node --config b.yaml --binds tank/photos,tank/mail --script
  - enrol alice --config b.yaml
  - enrol alice --remove
  - enrol --list
  - doctor --config b.yaml
  - init --service --config b.yaml
  - restart --config b.yaml
  - policy check --config b.yaml
  - policy test a.test.yaml b.test.yaml --config b.yaml
  - policy explain ct destroy --config b.yaml --person alice --tag prod --tag db --channel C0 --cluster off
  - backup b.gz --config b.yaml
  - restore b.gz --config b.yaml
  - audit verify --config b.yaml --file a.jsonl --anchor a.log --head 12:ab --head 13:cd
  - audit export --config b.yaml --file a.sqlite --since 7d --until 1d --person alice --action ct.destroy --vmid 103
  - audit rotate --config b.yaml
  - replay a.json recordings --json
  - config schema
  - init --ct-range 100-199
  - init --ssh-longest never
  - init --changes --backup-tests --lead
  - node update --config b.yaml --cluster off
  - upgrade --config b.yaml --login admin --via jump@gate --last
npm run: [start, bascule, simulator]

# Cedar: the group of each action, and what it is asked about where that is not anything.
actions:
  alert.ack: control on Cluster
  alert.list: read
  alert.show: read
  alert.silence: routine
  alert.snooze: control on Cluster
  alert.test: control on Cluster
  alert.unsilence: routine
  approval.list: read
  approval.show: read
  approve: control on Request
  audit.show: read
  backup.list: read
  backup.run: routine
  break-glass: control on Request
  break-glass.review: control on Request
  can: read
  can.others: read
  cluster.see: read on Cluster
  cluster.status: read
  ct.create: disruptive
  ct.destroy: destructive
  ct.list: read
  ct.reboot: disruptive
  ct.show: read
  ct.shutdown: disruptive
  ct.start: routine
  ct.stop: disruptive
  ct.unlock: disruptive
  deny: control on Request
  factor.reset: disruptive
  file.contents: read
  file.restore: routine
  file.show: read
  file.undo: routine
  file.versions: read
  guest.console: read
  guest.see: read on Guest
  help: read
  node.list: read
  node.see: read on Node
  node.show: read
  person.add: disruptive
  person.list: read
  person.prove: control on Request
  person.remove: disruptive
  quorum.show: read
  readonly.off: control on Bot Cluster
  readonly.on: control on Bot Cluster
  readonly.show: read
  replication.add: routine
  replication.disable: routine
  replication.enable: routine
  replication.list: read
  replication.remove: disruptive
  replication.run: routine
  request.see: read on Request
  run.cancel: control on Request
  run.show: read
  snapshot.create: routine
  snapshot.delete: disruptive
  snapshot.keep: routine
  snapshot.list: read
  snapshot.rollback: destructive
  ssh.adopt: disruptive
  ssh.extend: disruptive
  ssh.grant: disruptive
  ssh.keep: routine
  ssh.keys: read
  ssh.revoke: routine
  ssh.sync: disruptive
  ssh.who: read
  vm.list: read
  vm.reboot: disruptive
  vm.show: read
  vm.shutdown: disruptive
  vm.start: routine
  vm.stop: disruptive
  whoami: read
  withdraw: control on Request
groups: [read, changes, routine, disruptive, destructive, control]
context:
  platform: String
  channel: String
  risk: String
  riskCodes: Set
  weekday: Long
  minuteOfDay: Long
  approvals: { viewer: Long, operator: Long, admin: Long }
  approvers: Long
  confirmed: Boolean
  typed: Boolean
  secondFactor: Boolean
  proven: Boolean
  reason: String
  readonly: Boolean
  early: Boolean
entities:
  Role: {}
  Person: { id: String }
  Automation: { id: String }
  Bot: {}
  Cluster: { name: String }
  Node: { name: String, cluster: String }
  Guest: { vmid: Long, name: String, node: String, cluster: String, tags: Set, 'pool?': String, protected: Boolean }
  Request: { id: String, requester: String, cluster: String, command: String, action: String, risk: String, person: String }

# Also under `automations:` in the config.
schedules: [
  access-reconcile, key-drift, queued-grants, snapshots,
  access-after-start, access-departed, access-ended, backup-tests, ceph-noout, recovery-plan, replication-missing,
  rules-new, rules-weekly, unfinished-receives
  ]

# In `alerts:` and `alert silence kind:`.
kinds: [
  ha-failover, ha-failover-failed, ha-failback, planned-migration, service-relocated-after-start-failure,
  service-error, recovery-stalled, fencing-stalled, node-lost, node-back, node-unreachable-brief, node-reboot,
  node-shutdown, node-maintenance, node-back-from-maintenance, node-fencing-started, node-fenced, ha-disarmed,
  ha-armed, ha-master-changed, quorum-lost, quorum-restored, qdevice-lost, qdevice-back, votes-unexpected,
  votes-expected, link-down, link-up, backup-succeeded, backup-succeeded-with-warnings, backup-partial,
  backup-failed, backup-aborted, backup-node-died, backup-not-covered, backup-covered, backup-too-old, backup-recent,
  backup-verify-failed, backup-verify-finished, backup-sync-failed, backup-sync-finished, datastore-gc-finished,
  datastore-gc-failed, datastore-prune-finished, datastore-prune-failed, replication-failed, replication-recovered,
  replication-overdue, replication-never-run, replication-followup-of-failover, replication-job-created,
  replication-job-removed, replication-direction-switched, storage-full, storage-offline, storage-ok, zfs-degraded,
  zfs-ok, ceph-health, ceph-ok, certificate-expiring, certificate-ok, updates-available, system-mail, test,
  ct-created, guest-down, guest-up, guest-locked, cluster-blind, cluster-seen, unparseable-notification,
  unfinished-receive, guest-beside-copy,
]

# With their labels.
metrics:
  bascule_leading: []
  bascule_requests: [command, cluster, state]
  bascule_runs: [cluster, state]
  bascule_commands_total: [command]
  bascule_votes: [kind]
  bascule_incidents_open: [cluster, severity, acknowledged, held]
  bascule_outbox_backlog: []
  bascule_outbox_oldest_seconds: []
  bascule_deliveries_total: [platform]
  bascule_delivery_failures_total: [platform]
  bascule_deliveries_elsewhere_total: [platform]
  bascule_webhooks_total: [result]
  bascule_polls_total: [cluster]
  bascule_polls_missed_total: [cluster]
  bascule_poll_lag_seconds: [cluster]
  bascule_watch_defects_total: [cluster]
  bascule_news_total: [cluster]
  bascule_poll_age_seconds: [cluster]
  bascule_replication_age_seconds: [cluster, job, vmid, target]
  bascule_backup_last_good_timestamp_seconds: [cluster, vmid]
  bascule_quorum_margin_votes: [cluster]

# A webhook of Proxmox VE, and what `bascule replay --json` prints of it beside its text.
replay:
  recording:
    meta: { tz: Europe/Paris }
    request:
      body: "{\"v\":1,\"cluster\":\"off\",\"severity\":\"error\",\"timestamp\":1794560708,\"title\":\"Replication Job: '103-0' failed\",\"message\":\"Replication job '103-0' with target 'ovh3' and schedule '*/5' failed!\\n\\nLast successful sync: 2026-11-13 09:30:04\\nNext sync try: 2026-11-13 10:20:00\\nFailure count: 3\\n\\nError:\\nout of space\\n\",\"fields\":{\"type\":\"replication\",\"job-id\":\"103-0\",\"hostname\":\"ovh2\"}}"
  prints:
    kind: replication-failed
    severity: error
    incident: replication/103-0
    phase: opens
    jobId: 103-0
    guest: { vmid: 103 }
    from: ovh2
    to: ovh3
    at: 1794560708
    cluster: replay
    guests: []
    node: null
    startedAt: null
    endedAt: null
    dataLoss: null
    failCount: 3
    lastSync: 1794558604
    exposureSeconds: 2104
    rootCause: out of space on ovh3
    source: notification

# Each line of `bascule audit export`.
audit: [seq, at, id, kind, who, body, previous, hash, seal]

# The program on nodes: what its key may run, the files beside it, and how its settings are written.
node:
  sha256: 02e2b1d7a1ca8ae72f5115b595dfd3cff1d51850d68644b942ba57ec6bbde6a5
  command: env LC_ALL=C timeout -k 10 3600 sudo -n /usr/local/sbin/bascule-node
  files:
    - /usr/local/sbin/bascule-node
    - /etc/bascule-node.json
    - /etc/ssh/bascule-keys
    - /etc/ssh/bascule-keys/bascule
    - /etc/sudoers.d/bascule
    - /etc/ssh/sshd_config.d/50-bascule.conf
  settings: { v: 1, vmids: [100-199, '205'], verbs: [hello, ct.users], sudo: true, jump: [bascule-jump] }
