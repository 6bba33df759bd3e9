import { createHash } from 'node:crypto';
import type { ProgramCall } from './call.ts';

/** setup.facts describes a node as `bascule setup node` leaves it, apart from what a test has changed. */

/** sshd runs this for the bot's key, whatever command the client asks for. */
const FORCED_COMMAND = 'env LC_ALL=C timeout -k 10 3600 sudo -n /usr/local/sbin/bascule-node';

function setupFacts(args: { account: string; jump?: string }, { program }: ProgramCall) {
  const { setup } = program;
  const sha256 = (text: string) => createHash('sha256').update(text).digest('hex');
  const fileFact = (name: string, path: string, mode = '0644', sum = sha256(`${program.node} ${path}`)) => {
    const defect = setup.files[name];
    if (defect === 'missing') return { name, path, there: false };
    if (defect === 'writable') return { name, path, there: true, sound: false, mode: '0666', sha256: sum };
    return { name, path, there: true, sound: true, mode, sha256: sum };
  };
  const sshd = {
    permitrootlogin: setup.permitRootLogin,
    forcecommand: FORCED_COMMAND,
    permittty: 'no',
    allowtcpforwarding: 'no',
    x11forwarding: 'no',
    authorizedkeysfile: '/etc/ssh/bascule-keys/%u',
  };
  const jumpSshd = {
    ...sshd,
    forcecommand: '/usr/sbin/nologin',
    allowtcpforwarding: 'local',
    authorizedkeysfile: '/etc/ssh/bascule-jump/%u',
  };
  return {
    files: [
      fileFact('helper', '/usr/local/sbin/bascule-node', '0755', program.sha256),
      fileFact('config', '/etc/bascule-node.json'),
      fileFact('sudoers', '/etc/sudoers.d/bascule', '0440'),
      fileFact('sshd', '/etc/ssh/sshd_config.d/50-bascule.conf'),
      fileFact('keys', `/etc/ssh/bascule-keys/${args.account}`),
    ],
    keys: [{ options: `restrict,command="${FORCED_COMMAND}"`, fingerprint: setup.keyFingerprint }],
    sudo: setup.sudo,
    sshd,
    jump: args.jump === undefined ? null : jumpSshd,
  };
}

export const setupVerbs = { 'setup.facts': { run: setupFacts } };
