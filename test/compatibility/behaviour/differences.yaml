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

- part: idle-calls
  releases: 0.13.0
  id:
    - "* API GET /access/permissions"
    - "* API GET /cluster/ha/resources"
    - "* API GET /cluster/ha/rules"
    - "* API GET /cluster/options"
    - "* API GET /nodes/{node}/network"
    - "* API GET /storage"
    - "* API GET /version"
  what: asks much more
  reason: >-
    The check whether guests would come back reads these once an hour, and none of them touches a disk. The notice that it
    replaces asked more, so the total has fallen.
  changelog: monitoring of a cluster reads HA’s rules
- part: commands
  releases: [0.13.0]
  id: '* restore vmid:* overwrite:yes'
  what:
    - drops POST /nodes/*/vzdump * notes-template={{guestname}} bascule:{run} protected=1 *
    - adds POST /nodes/*/vzdump * notes-template={{guestname}} safety-backup bascule:{run} protected=1 *
  reason: The safety backup is still made. It is marked, so that no later restore takes it by default, and holds more.
  changelog: A safety backup is marked in its notes

- part: commands
  releases: [0.13.0]
  id: 'neglected: ct restore vmid:135 from:latest overwrite:yes'
  what: policies do not see riskCodes=unread-backup
  reason: The safety backup now goes to another storage, so it shares no chunks with the unread backup.
  changelog: no longer rests on unread chunks alone

- part: commands
  releases: 0.13.0
  id: "*: ssh revoke person:@alice account:keep"
  what: adds SSH * ct.user.ensure lock=true *
  reason: An account that was kept stayed open to every key that its holder had added. The lock stops nothing that runs.
  changelog: "`account:keep` locks too"

- part: commands
  releases: 0.13.0
  id: "* recover *"
  what: adds undo PUT /cluster/replication/* disable=0
  reason: The undo runs only if the guest is back on its node and has never run elsewhere, so the job overwrites nothing.
  changelog: A recovery that is given up enables replication again

- part: commands
  releases: 0.13.0
  id: "watching: file show vmid:105 *"
  what: "* denies the viewer"
  reason: Without SSH the modes of the folders above the file are unknown, and one of them may keep it from everybody.
  changelog: takes the second click
