# Where today's code may do less, or something else, than a release did. A difference belongs here only if it corrects a
# wrong result or is already released.
#
#   part       commands, outages, troubles or idle-calls
#   releases   those from which today's code differs, as their folders are named
#   id, what   as the failing test prints them; one or a list, in which * stands for any text
#   reason     why no site is worse off
#   changelog  words of the line in CHANGELOG.md that tells sites about it
#
# A fault that is known and not yet mended has `openFault: true` in place of `changelog`, and its reason says what is wrong.
# The test prints it, and fails once it is mended: then delete the row.

- part: outages
  releases: fa1f9fab
  id:
    - 'one host: power cut, silence with an end'
    - 'one host: no return from a reboot, silence with an end'
    - 'two nodes: node dies with guests, silence with an end'
    - 'two nodes: no return from a reboot, silence with an end'
  what: loses the *
  reason: >-
    Released in 79ee7c8d. Whoever silences a node for some hours expects it to be off. With one or two nodes, that showed
    as a silent cluster or lost quorum, which paged in the middle of the maintenance.
  changelog: A silence of a node or storage also covers the alerts that its outage causes

- part: outages
  releases: fa1f9fab
  id: 'two nodes: Backup Server fills up, silence with an end'
  what: loses the *
  reason: >-
    Released in 79ee7c8d. The silenced storage and its datastore are the same space, which was posted under its other name.
  changelog: A silence of a Backup Server’s storage also covers its full datastore

- part: idle-calls
  releases: [fa1f9fab, 79ee7c8d]
  id: '*: node question filesystems'
  what: new kind of call
  reason: It replaces the API's question to each guest agent, which could make a thaw fail, and goes along with other questions.
  changelog: The node program asks them where it can

- part: commands
  releases: fa1f9fab
  id: '*: alert silence storage:nas *'
  what: [drops RECORD silences *, adds RECORD silences * accepted=*]
  reason: A silence without an end notes the faults that it accepts, so that it hides no new one.
  changelog: One without an end no longer covers new or worse faults

- part: commands
  releases: 79ee7c8d
  id: ['*: alert silence storage:nas *', '*: alert silence id:*']
  what: [drops RECORD silences * accepted=*, adds RECORD silences * accepted=*declared*]
  reason: A silence also notes in which alert it saw a state, and how it was declared, so that it hides nothing worse.
  changelog: unless you say that it happens regularly

- part: commands
  releases: fa1f9fab
  id: '*: alert silence storage:* cluster:all *'
  what: ['drops *RECORD silences *', 'adds *RECORD silences *']
  reason: Released in 79ee7c8d. The silence is stored once for each cluster that has the storage.
  changelog: '`alert silence storage:NAME cluster:all`'

- part: commands
  releases: fa1f9fab
  id: '*: person remove *'
  what: adds *RECORD removals *
  reason: The person kept their role, and could ask for access again.
  changelog: '`person remove` [locks a person out]'

- part: commands
  releases: fa1f9fab
  id: ['one host: node reboot pve', 'one host: node shutdown pve', 'one host: node update pve', 'one host: node update all*']
  what: is planned
  reason: Released in 79ee7c8d. Guests have nowhere to go, and the plan has the danger guests-down and needs approval.
  changelog: On a single host, `node reboot`

- part: commands
  releases: fa1f9fab
  id: ['two nodes: node drain pve2*', 'two nodes: node reboot pve2', 'two nodes: node update pve2', 'two nodes: node update all*']
  what: is planned
  reason: Released in 79ee7c8d. The plan moves the guests, has the danger quorum and needs approval.
  changelog: Updates, reboots and drains [now move the guests]

- part: commands
  releases: fa1f9fab
  id: 'two nodes: node update pve2 down:yes'
  what:
    - drops POST */status/start
    - adds POST */migrate *
    - adds RECORD drains *
    - policies do not see riskCodes=guests-down
    - policies do not see effects=interrupts
    - policies do not see action=*.shutdown
    - policies do not see action=*.start
    - policies are not asked about *.shutdown Guest *
    - policies are not asked about *.start Guest *
  reason: Released in 79ee7c8d. The guests move instead of going down, and policies are asked about the moves.
  changelog: To update as before, use `move:no down:yes`

- part: commands
  releases: fa1f9fab
  id: 'four nodes: replication add vmid:103 target:ovh3 schedule:*'
  what: is planned
  reason: Released in 79ee7c8d. It changes the job that exists, where it used to refuse.
  changelog: '`replication add` also changes a job’s schedule or rate'

- part: commands
  releases: fa1f9fab
  id: 'four nodes, one down: replication keep ovh2'
  what: [team asks less of the operator, team asks less of the admin]
  reason: Released in 79ee7c8d. It stops and deletes nothing, and the changes are lost if it waits for an approval.
  changelog: '*Keep lost changes* now needs only a confirmation'

- part: commands
  releases: [fa1f9fab, 79ee7c8d, 1b71ee9b]
  id: '* recover *'
  what: adds SSH * receive.end *
  reason: It ends only a receive whose sender is gone, which would roll the disk back under the running guest.
  changelog: '`recover` now ends the unfinished replication first'

- part: idle-calls
  releases: [fa1f9fab, 79ee7c8d, 1b71ee9b]
  id: '*: node question receives'
  what: new kind of call
  reason: It reads the list of processes, only in clusters with replication, and goes along with other questions.
  changelog: the critical alert `unfinished-receive`

- part: commands
  releases: 1b71ee9b
  id: 'watching: alert silence *'
  what: is planned
  reason: A silence changes nothing in the cluster, and policies still decide who may set one.
  changelog: A bot that only watches can set and end silences

- part: idle-calls
  releases: [fa1f9fab, 79ee7c8d]
  id: ['watching: API GET /nodes/{node}/qemu/{vmid}/config', 'watching: API GET /nodes/{node}/tasks']
  what: asks much more
  reason: Released in 1b71ee9b. Before it asks a guest agent through the API, the bot checks that nothing is freezing the VM.
  changelog: Guest agents are [left alone around a freeze]

- part: idle-calls
  releases: [fa1f9fab, 79ee7c8d, 1b71ee9b, 8e9b72b6]
  id:
    - 'one host: API GET /cluster/ha/resources'
    - 'one host: API GET /cluster/ha/rules'
    - 'one host: API GET /cluster/options'
    - 'one host: API GET /nodes/{node}/network'
    - 'one host: API GET /nodes/{node}/replication'
    - 'one host: API GET /version'
  what: new kind of call
  reason: The manual promised the plan, and the outage alert pointed to it. These are the reads of any cluster's plan, 98 a day.
  changelog: A single host gets its weekly recovery plan

- part: idle-calls
  releases: [fa1f9fab, 79ee7c8d, 1b71ee9b, 8e9b72b6, 184f87f0, 0.10.0, 0.11.0]
  id: 'watching: API GET /nodes/{node}/disks/zfs/{id}'
  what: asks much more
  reason: >-
    Without SSH, a failed pool went unreported for up to 15 minutes. This adds half a call a minute for each pool, one at
    a time on each node, and a site that has raised `watch.health` keeps its pace.
  changelog: the status of each ZFS pool is read every two minutes
