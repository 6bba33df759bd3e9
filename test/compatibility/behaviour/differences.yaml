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
