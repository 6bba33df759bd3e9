# Where today's code may do less, or something else, than a release did. A difference belongs here only if it corrects a
# wrong result or is already released.
#
#   part       commands, outages or idle-calls
#   releases   the commits from which today's code differs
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
  changelog: A silence also covers what follows from its node’s or storage’s absence

- part: outages
  releases: fa1f9fab
  id: 'two nodes: Backup Server fills up, silence with an end'
  what: loses the *
  reason: >-
    Released in 79ee7c8d. The silenced storage and its datastore are the same space, which was posted under its other name.
  changelog: One of a Backup Server’s storage also covers its full datastore

- part: outages
  releases: fa1f9fab
  id:
    - 'one host: power cut, endless silence'
    - 'two nodes: node dies with guests, endless silence'
  what: loses the *
  reason: A stored silence of a node, without an end, hides that the node dies with running guests.
  openFault: true

- part: outages
  releases: fa1f9fab
  id:
    - 'one host: no return from a reboot, endless silence'
    - 'two nodes: no return from a reboot, endless silence'
  what: loses the *
  reason: A stored silence of a node, without an end, hides that the node and its guests stay off after a reboot.
  openFault: true

- part: idle-calls
  releases: fa1f9fab
  id: '*: API GET /nodes/{node}/qemu/{vmid}/agent/get-fsinfo'
  what: asks much more
  reason: Guest agents are asked every five minutes instead of hourly, also during a freeze, where that can make the thaw fail.
  openFault: true
