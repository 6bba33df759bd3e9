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
  releases: 0.14.0
  id: ['*: API GET /nodes/{node}/lxc/{vmid}/config', '*: API GET /nodes/{node}/qemu/{vmid}/config']
  what: asks much more
  reason: Only the configs of guests under HA or replication are read more often. That touches no storage and holds no worker.
  changelog: is posted within 15 minutes

- part: commands
  releases: 0.14.0
  id: '*: backup test *'
  what: ['drops POST /nodes/*/lxc description=*', 'adds POST /nodes/*/lxc description=*link_down=1*', 'adds undo SSH * guest.unlock lock=create *']
  reason: The copy is as disconnected as before. Its notes mark it as a test's, and the unlock is only for a restore that was killed.
  changelog: A backup test blames only the backup

- part: commands
  releases: 0.14.0
  id: 'neglected: ct restore vmid:135 from:latest overwrite:yes'
  what: is refused
  reason: Its only backup is on a storage with a key, and the safety backup went in the clear to a share. A test or verification of the backup lifts the refusal.
  changelog: gets no unencrypted safety backup
