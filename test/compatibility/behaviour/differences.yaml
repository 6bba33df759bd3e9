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
- part: commands
  releases: [0.15.0]
  id: 'four nodes: disk move 103 storage:tank'
  what: 'adds *PUT /nodes/ovh2/lxc/103/config protection=*'
  reason: An updated Proxmox refuses to move the disk of a protected container, which was then stopped for nothing.
  changelog: '`disk move` lifts the protection of a container'

- part: commands
  releases: 0.15.0
  id: '*: snapshot rollback *'
  what: '* asks less of the operator'
  reason: An operator was refused what a requester could ask for. It is typed, and an admin approves it, as for a requester.
  changelog: An operator may ask for a rollback

- part: idle-calls
  releases: 0.15.0
  id:
    - '*: API GET /storage'
    - '*: API GET /nodes/{node}/network'
    - '*: API GET /nodes/{node}/qemu/{vmid}/agent/network-get-interfaces'
  what: ['asks much more*', 'new kind of call*']
  reason: The address of a storage's server cannot be read once it is down, so it is looked for four times a day. No agent is asked around a freeze.
  changelog: which guest or node serves a backup storage

- part: idle-calls
  releases: 0.15.0
  id: '*: API GET /nodes/{node}/*/{vmid}/pending'
  what: 'new kind of call*'
  reason: Proxmox keeps no earlier values, so a history needs readings. Each reads one file, and the schedule can be switched off.
  changelog: The new schedule `settings-history`
