name: Something does not work
description: A wrong card, a missing or false alert, or a change that failed.
body:
  - type: markdown
    attributes:
      value: |
        **Everybody can read this issue. Paste no secrets:** no tokens of Proxmox, Slack or Discord, no private keys, no
        addresses of webhooks or pagers, and no `bascule.env`. If one got out, replace it: an edit keeps the old text.

        **Found a security hole?** Report it in private, under Security → Report a vulnerability.
  - type: textarea
    id: what
    attributes:
      label: What happened
      description: What did you type, what did the bot answer or do, and what did you expect?
    validations:
      required: true
  - type: input
    id: versions
    attributes:
      label: Versions
      description: What `bascule --version` prints, the version of Proxmox VE, and whether you use Slack or Discord.
    validations:
      required: true
  - type: textarea
    id: selftest
    attributes:
      label: The report of the selftest
      description: >-
        Run `bascule selftest`, and paste the file `bascule-selftest-ID.txt`. It has no name, address or secret, unlike
        the lines in the terminal. The selftest makes a container on your cluster and removes it again; see
        docs/installation.md#selftest. If you cannot run it, say why.
      render: text
    validations:
      required: true
  - type: textarea
    id: log
    attributes:
      label: The bot's log, or what `bascule doctor --all` says
      description: Both name your nodes, guests and people. Read them first, and take out what is private.
      render: text
  - type: checkboxes
    id: secrets
    attributes:
      label: Secrets
      options:
        - label: I have read what I pasted, and it holds no secret.
          required: true
