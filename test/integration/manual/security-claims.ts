/**
 * The statements of SECURITY.md, and of its details in docs/reference/rights.md, that a test holds. security.test.ts
 * fails when a statement is reworded or its test is gone, so that the two are always changed together.
 */

export interface SecurityClaim {
  /** Words of one of those pages. */
  readonly claim: string;
  readonly file: string;
  /** Words of the name of a test in that file. */
  readonly test: string;
}

export const SECURITY_CLAIMS: readonly SecurityClaim[] = [
  {
    claim: 'Changing anything, or fetching files from guests or backups',
    file: 'test/adapters/ssh/setup-vms.slow.test.ts',
    test: 'set up for watching refuses changes and files',
  },
  {
    claim: 'Replace each secret',
    file: 'test/src/cli/init/replace/proxmox-tokens.slow.test.ts',
    test: 'keeps the rights and the end that the site gave it',
  },
  {
    claim: 'Nobody can approve their own request, not even an admin',
    file: 'test/policies/common.slow.test.ts',
    test: 'nobody approves their own request',
  },
  {
    claim: 'and not from a second account',
    file: 'test/integration/requests/request-on-two-platforms.slow.test.ts',
    test: 'two accounts counts once',
  },
  {
    claim: 'No command changes a cluster before somebody has confirmed its plan',
    file: 'test/policies/common.slow.test.ts',
    test: 'nobody has said yes',
  },
  {
    claim: 'If a policy requires a second factor, the account alone can neither approve nor enrol a factor',
    file: 'test/integration/requests/stolen-account.slow.test.ts',
    test: 'cannot enrol itself',
  },
  {
    claim: 'A code approves one request, once',
    file: 'test/src/access/second-factor.slow.test.ts',
    test: 'each code opens one request',
  },
  {
    claim: 'Repeated wrong codes lock the account and raise an alert',
    file: 'test/src/access/second-factor.slow.test.ts',
    test: 'five wrong codes',
  },
  {
    claim: 'Display names and roles claimed in a payload are not trusted',
    file: 'test/attacks/buttons.attack.test.ts',
    test: 'is not that admin',
  },
  {
    claim: 'roles claimed in a payload are not trusted',
    file: 'test/attacks/discord.attack.test.ts',
    test: 'the payload claims',
  },
  {
    claim: 'Roles are looked up at each click, before a run, and before each part of a long run',
    file: 'test/attacks/buttons.attack.test.ts',
    test: 'lost their role',
  },
  {
    claim: 'Only the approved plan runs',
    file: 'test/src/runs/writers/approved-writer.test.ts',
    test: 'calls and undo calls',
  },
  {
    claim: 'An outdated button cannot overrule a denial',
    file: 'test/attacks/buttons.attack.test.ts',
    test: 'overrule a denial',
  },
  {
    claim:
      'An emergency override needs a reason, notifies everybody, and stays open until a second person signs it off',
    file: 'test/src/requests/emergency-override.slow.test.ts',
    test: 'somebody else signs',
  },
  {
    claim: 'It is refused if no channel would be notified',
    file: 'test/src/requests/emergency-override.slow.test.ts',
    test: 'no channel would hear',
  },
  {
    claim: 'Somebody who has only an admin’s chat account can use it to start and stop guests',
    file: 'test/policies/common.slow.test.ts',
    test: 'and for nothing else',
  },
  {
    claim: 'not to destroy anything',
    file: 'test/src/requests/emergency-override.slow.test.ts',
    test: 'alone destroys nothing',
  },
  {
    claim: 'Rate limits (`limits:`) keep one account from blocking the others',
    file: 'test/attacks/floods.attack.test.ts',
    test: 'one account floods',
  },
  {
    claim: 'Other changes to HA still need approval',
    file: 'test/attacks/alone.attack.test.ts',
    test: 'keeping lost changes spares nothing else',
  },
  {
    claim: 'an operator’s other risky changes need an admin',
    file: 'test/attacks/lead.attack.test.ts',
    test: 'two operators together stop no guest without an admin',
  },
  {
    claim: 'but ends access only as under `team`',
    file: 'test/attacks/lead.attack.test.ts',
    test: 'does not lock a colleague out alone',
  },
  { claim: 'A lack of approvers does not let', file: 'test/attacks/alone.attack.test.ts', test: 'an emptied group' },
  {
    claim: 'A requester changes nothing without',
    file: 'test/attacks/requester.attack.test.ts',
    test: 'changes nothing alone',
  },
  {
    claim: 'They cannot approve, deny or cancel the requests of others',
    file: 'test/attacks/requester.attack.test.ts',
    test: 'decides nothing about',
  },
  {
    claim: 'They can name only themselves',
    file: 'test/attacks/requester.attack.test.ts',
    test: 'names nobody else',
  },
  {
    claim: 'What your policies forbid operators',
    file: 'test/policies/roles.slow.test.ts',
    test: 'what a site forbids its operators',
  },
  {
    claim: 'Task logs and the output of setup scripts are not posted',
    file: 'test/attacks/channels.attack.test.ts',
    test: 'planted secrets reach no channel',
  },
  {
    claim: 'Notes, reasons and comments are masked',
    file: 'test/attacks/channels.attack.test.ts',
    test: 'planted secrets reach no channel',
  },
  {
    claim: 'gets alerts and reports without the other guests',
    file: 'test/attacks/channels.attack.test.ts',
    test: 'planted secrets reach no channel',
  },
  {
    claim: 'sends only the changed lines of a file',
    file: 'test/attacks/channels.attack.test.ts',
    test: 'planted secrets reach no channel',
  },
  {
    claim: 'A key that the holder adds to an account that Bascule created opens nothing',
    file: 'test/system/access-ends.test.ts',
    test: 'her own key opens nothing after the end',
  },
  {
    claim:
      'The person whose SSH access, GitHub link or second factor is being removed cannot approve, deny or cancel that request',
    file: 'test/attacks/own-removal.attack.test.ts',
    test: 'nobody decides on their own removal',
  },
  {
    claim: 'They cannot stop its run, not even from an unlisted account on the other platform',
    file: 'test/src/requests/removal-rules.slow.test.ts',
    test: 'is refused the stop',
  },
  {
    claim: 'hold it back with read-only mode',
    file: 'test/attacks/own-removal.attack.test.ts',
    test: 'their read-only mode',
  },
  {
    claim: 'by changing its plan',
    file: 'test/handlers/ssh/grants/open-requests.slow.test.ts',
    test: 'nobody stalls their own removal',
  },
  {
    claim: 'an operator alone can end the SSH access of everybody who is neither operator nor admin',
    file: 'test/src/access/non-operators.slow.test.ts',
    test: 'takes a grant back alone',
  },
  {
    claim: 'but only if the holder is surely neither operator nor admin',
    file: 'test/attacks/revoke-alone.attack.test.ts',
    test: 'one operator does not end the access of',
  },
  {
    claim: 'An approval is still needed if a chat group cannot be read',
    file: 'test/attacks/revoke-alone.attack.test.ts',
    test: 'while a group cannot be read',
  },
  {
    claim: 'The alerts channel is notified',
    file: 'test/src/requests/removal-rules.slow.test.ts',
    test: 'the only other approver',
  },
  {
    claim: 'End the other’s SSH access if it is an admin’s, but not if it is an operator’s',
    file: 'test/src/requests/removal-rules.slow.test.ts',
    test: 'an operator alone',
  },
  {
    claim: 'only an admin can act alone in locking out somebody',
    file: 'test/attacks/removed-person.attack.test.ts',
    test: 'even with solo',
  },
  {
    claim: 'Their waiting and timed requests end and their votes are dropped',
    file: 'test/attacks/removed-person.attack.test.ts',
    test: 'a removal ends their requests',
  },
  {
    claim: 'A removal lowers no requirement: a change that needed two people still needs two',
    file: 'test/src/requests/removal-rules.slow.test.ts',
    test: 'lifts no rule',
  },
  {
    claim: 'Your own policies still apply',
    file: 'test/src/requests/removal-rules.slow.test.ts',
    test: 'a site policy that asks',
  },
  {
    claim: 'Without the secret, it is refused and counted',
    file: 'test/attacks/webhooks.attack.test.ts',
    test: 'an unknown address',
  },
  {
    claim: 'With the secret, invented nodes still notify nobody',
    file: 'test/attacks/webhooks.attack.test.ts',
    test: 'two hundred nodes',
  },
  {
    claim: 'Replayed commands and interactions are ignored',
    file: 'test/attacks/webhooks.attack.test.ts',
    test: 'is not asked twice',
  },
  {
    claim: 'Replayed commands and interactions are ignored',
    file: 'test/attacks/discord.attack.test.ts',
    test: 'interaction delivered again',
  },
  {
    claim: 'A redirect does not take the token to another machine',
    file: 'test/attacks/api-answers.attack.test.ts',
    test: 'take the token along',
  },
  {
    claim: 'If a node’s SSH host key changes, the bot sends it nothing and raises an alert',
    file: 'test/src/messages/host-key-notice.test.ts',
    test: 'another host key',
  },
  {
    claim: 'Symbolic links in the container cannot lead to the node’s files, whether the bot reads',
    file: 'test/attacks/container-files.attack.test.ts',
    test: 'is not followed',
  },
  {
    claim: 'Symbolic links in the container cannot lead to the node’s files, whether the bot reads or restores',
    file: 'test/attacks/container-files.attack.test.ts',
    test: 'leads to the node',
  },
  {
    claim: 'Symbolic links in the container cannot lead to the node’s files',
    file: 'test/system/node-hostile.test.ts',
    test: 'leave the host as it was',
  },
  {
    claim: 'They cannot mention people',
    file: 'test/attacks/api-answers.attack.test.ts',
    test: 'named after everybody',
  },
  {
    claim: 'reverse the writing direction',
    file: 'test/attacks/container-files.attack.test.ts',
    test: 'turn the line around',
  },
  {
    claim: 'the node accepts only an exit code and 16 KiB of text',
    file: 'test/adapters/ssh/agent/scripts/targets.slow.test.ts',
    test: 'has made too large',
  },
  {
    claim: 'The attacker cannot delay work on other containers',
    file: 'test/integration/ssh-access/ssh-access-abuse-and-races.slow.test.ts',
    test: 'no other container',
  },
  {
    claim: 'A lost or garbled answer never counts as a result',
    file: 'test/adapters/ssh/agent/guests/agent.slow.test.ts',
    test: 'lost or garbled',
  },
  {
    claim: 'A VM cannot open the jump host to a node, a gateway, another guest or loopback by claiming that address',
    file: 'test/integration/ssh-access/ssh-to-vms.slow.test.ts',
    test: 'claims that address',
  },
  {
    claim: 'shows which of its lists of guests also limit each action',
    file: 'test/adapters/ssh/agent/security-page.slow.test.ts',
    test: 'limits exactly the verbs',
  },
  {
    claim: 'A VM must also be in `vmids`',
    file: 'test/adapters/ssh/agent/guests/vm-commands.slow.test.ts',
    test: 'no VM is entered',
  },
  {
    claim: 'stays closed to the scripts, ports and web sites meant for containers',
    file: 'test/adapters/ssh/agent/guests/vm-commands.slow.test.ts',
    test: 'stays closed',
  },
  {
    claim:
      'Unless such a container is listed, the key cannot run scripts, restore files, publish sites or grant access in it',
    file: 'test/adapters/ssh/agent/config/limits.slow.test.ts',
    test: 'unless root has named it',
  },
  {
    claim: 'It can still end access',
    file: 'test/adapters/ssh/agent/config/limits.slow.test.ts',
    test: 'and not extended',
  },
  {
    claim: 'No privileged container gets nesting or keyctl, even if it is listed',
    file: 'test/adapters/ssh/agent/config/limits.slow.test.ts',
    test: 'gets no nesting',
  },
  {
    claim: 'Setup scripts and templates must be listed by hash in `scripts`, and take no arguments',
    file: 'test/adapters/ssh/agent/config/limits.slow.test.ts',
    test: 'takes no argument',
  },
  {
    claim: 'It accepts no package names, and installs sudo only where the node allows it',
    file: 'test/adapters/ssh/agent/access/prepare.slow.test.ts',
    test: 'no name of a package',
  },
  {
    claim:
      '`guest.unlock`, `task.stop` and `guest.rehome` can disrupt a guest in `vmids`, but cannot reach other processes',
    file: 'test/adapters/ssh/agent/guests/stuck.slow.test.ts',
    test: 'only a listed, running task',
  },
  {
    claim: 'It kills only root’s `pvesm import` for that guest’s replication',
    file: 'test/adapters/ssh/agent/guests/receives.slow.test.ts',
    test: 'no process is ended or reported',
  },
  {
    claim:
      'The container must be unprivileged, and its last task on the node must be its creation by a `bascule@pve` token',
    file: 'test/adapters/ssh/agent/guests/mount.slow.test.ts',
    test: 'whatever its description says',
  },
  {
    claim: 'a privileged container’s config is swapped only if `privileged` lists it',
    file: 'test/adapters/ssh/agent/guests/aside.slow.test.ts',
    test: 'a closed privileged config gets no disks',
  },
  {
    claim: '`guest.free` deletes a disk that a kept config of that node names, and no live config does',
    file: 'test/adapters/ssh/agent/guests/free.slow.test.ts',
    test: 'a disk that a guest of this node uses stays',
  },
  {
    claim: '`vm.cloudinit.remove` deletes only a local volume of 4 MiB named `vm-VMID-cloudinit`',
    file: 'test/adapters/ssh/agent/guests/cloud-init.slow.test.ts',
    test: 'a disk that only has the name',
  },
  {
    claim: '`vm.discard` destroys a VM in `vmids` only while it is locked by a dead create or clone task',
    file: 'test/adapters/ssh/agent/guests/discard.slow.test.ts',
    test: 'removed outside vmids',
  },
  {
    claim: 'With a jump account, the key can open a tunnel to any port of any machine except nodes and loopback',
    file: 'test/adapters/ssh/agent/config/limits.slow.test.ts',
    test: 'no jump line leads',
  },
  {
    claim: 'A web site can take any unused name, but cannot point to a node, loopback or a link-local address',
    file: 'test/adapters/ssh/agent/proxy/sites.slow.test.ts',
    test: 'no site leads',
  },
  {
    claim: 'The key can discover hosts: a node pings up to 40 IP addresses per call, with at most six packets each',
    file: 'test/adapters/ssh/agent/questions/network.slow.test.ts',
    test: 'ping gets IP addresses only',
  },
  {
    claim: 'Private and preshared VPN keys stay on the node',
    file: 'test/adapters/ssh/agent/questions/vpn.slow.test.ts',
    test: 'no private or preshared key',
  },
  {
    claim: 'It is left alone if it has a password or a connection would disturb it',
    file: 'test/adapters/ssh/agent/questions/vpn.slow.test.ts',
    test: 'a management socket',
  },
  {
    claim: '**`vmids` does not limit this**',
    file: 'test/adapters/ssh/agent/cluster/backup-jobs.slow.test.ts',
    test: 'retention of any job',
  },
  {
    claim: 'It cannot include guests outside `vmids`, a hook script or a dump folder',
    file: 'test/adapters/ssh/agent/cluster/backup-jobs.slow.test.ts',
    test: 'a new job gets no guest',
  },
  {
    claim: 'Running a job and its hook script every minute, or never, if all its guests are in `vmids`',
    file: 'test/adapters/ssh/agent/cluster/backup-jobs.slow.test.ts',
    test: 'a schedule changes only',
  },
  {
    claim: 'These lists start empty, regardless of `scripts` and `vmids`',
    file: 'test/adapters/ssh/agent/scripts/site.slow.test.ts',
    test: 'their lists are empty',
  },
  {
    claim: 'The node checks the hash, target and time limit',
    file: 'test/adapters/ssh/agent/scripts/site.slow.test.ts',
    test: 'a changed script',
  },
  {
    claim: 'each value must match its pattern completely',
    file: 'test/adapters/ssh/agent/scripts/site.slow.test.ts',
    test: 'only a part fits',
  },
  {
    claim: 'A `permit` for everybody neither skips confirmation',
    file: 'test/attacks/policies.attack.test.ts',
    test: 'anything run unseen',
  },
  {
    claim: 'nor allows an emergency override',
    file: 'test/attacks/policies.attack.test.ts',
    test: 'allows no emergency override',
  },
  {
    claim: 'a shipped policy cannot be replaced by reusing its name',
    file: 'test/attacks/policies.attack.test.ts',
    test: 'name of a shipped one',
  },
  {
    claim: 'The bot refuses to start if its secrets are world-readable',
    file: 'test/attacks/config.attack.test.ts',
    test: 'stops the start',
  },
  {
    claim: 'The bot’s secrets never appear in logs, cards, errors, the audit log or the store',
    file: 'test/system/secrets.test.ts',
    test: 'a broad session leaks no secret',
  },
  {
    claim: 'Read-only mode stops people and schedules, including requests that are already approved',
    file: 'test/src/access/read-only.slow.test.ts',
    test: 'stops what is asked',
  },
  {
    claim: '`bascule audit verify` detects edited, removed, moved and inserted records',
    file: 'test/src/core/store/audit-check.test.ts',
    test: 'seals of another key',
  },
  {
    claim: '`bascule audit verify` detects edited, removed, moved and inserted records',
    file: 'test/src/core/store/audit-check.test.ts',
    test: 'does not vouch for it',
  },
  {
    claim: 'With an external anchor, it also detects a shortened log',
    file: 'test/integration/requests/audit-trail.slow.test.ts',
    test: 'proves the newest record',
  },
  {
    claim: 'Second factors are encrypted with another key outside the store',
    file: 'test/src/access/second-factor.slow.test.ts',
    test: 'whoever has the store',
  },
  {
    claim: '`sudo bascule` opens the store and keys as the bot’s account, so a planted link cannot reach root’s files',
    file: 'test/src/cli/without-root.slow.test.ts',
    test: 'a link that appears',
  },
  {
    claim: 'In `/var/lib/bascule`, it checks for links first',
    file: 'test/src/cli/systemd/planted-links.slow.test.ts',
    test: 'root does not follow a link',
  },
];
