# What release 0.17.0 has beyond the options, settings and kinds of alert of the earlier files.
options: {}
settings: {}
kinds: [sender-may-return]
