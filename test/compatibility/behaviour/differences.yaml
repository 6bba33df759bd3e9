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
  releases: 0.16.0
  id: '*: ct create hostname:metabase person:@alice sudo:yes docker:yes setup:base'
  what:
    - 'drops SSH * ct.keys.set *'
    - 'adds SSH * ct.keys.set *'
    - 'drops RECORD grants *'
    - 'adds RECORD grants *'
    - 'policies do not see accessMinutes=480'
  reason: >-
    Access to a new container ended after 8 hours, and locked its owner out that evening. The plan and the policies see
    the 30 days, and a site that has written a lease keeps it.
  changelog: Access that comes with a new container lasts 30 days
