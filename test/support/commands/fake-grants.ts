import type { CtKey, CtUser } from '../../../src/core/node-program/nodes.ts';
import type { GithubKey } from '../../../src/core/people/github.ts';
import { formatStamp, type Json } from '../../../src/core/plans/plan.ts';
import { GRANT_RECORDS, type Grant } from '../../../src/core/store/kept-records.ts';
import { ed25519, fingerprint } from '../platforms/github-keys.ts';
import type { Around } from './call-command.ts';
import { fourNodes, NOW } from './fake-cluster-reader.ts';
import { fakeNodes, helloWithoutVms } from './fake-nodes.ts';

/** Alice (github alice-hub, account 7) may log in to CT 103 and, until she revokes it, CT 110; her keys are `ed25519(…)`. */

export const OLD_KEY = ed25519('alice-old');
export const NEW_KEY = ed25519('alice-new');

export const githubKey = (line: string): GithubKey => ({
  type: line.split(' ')[0]!,
  fingerprint: fingerprint(line),
  line,
});

export function fakeGrant(vmid: number, more: Partial<Grant> = {}, lines: readonly string[] = [OLD_KEY]): Grant {
  const guest = fourNodes().guests.find((one) => one.vmid === vmid)!;
  return {
    id: `r-${vmid}`,
    cluster: 'off',
    vmid,
    identity: guest.mac!,
    guest: guest.name,
    person: 'alice',
    login: 'alice-hub',
    githubId: 7,
    user: 'alice-hub',
    sudo: false,
    lines,
    fingerprints: lines.map(fingerprint),
    from: formatStamp(NOW - 3_600_000),
    ...more,
  };
}

/** A line that somebody wrote by hand. */
export const handKey = (line: string, comment: string, user = 'alice'): CtKey => ({
  file: `/home/${user}/.ssh/authorized_keys`,
  line: 1,
  type: line.split(' ')[0]!,
  fingerprint: fingerprint(line),
  options: '',
  comment,
  ours: false,
});

export const handUser = (name: string, keys: readonly CtKey[]): CtUser => ({
  name,
  uid: 1000,
  shell: '/bin/bash',
  home: `/home/${name}`,
  locked: true,
  expired: false,
  sudoers: { allows: 'none' },
  sudo: true,
  ourSudo: false,
  groups: ['sudo'],
  ours: false,
  note: name,
  troubles: [],
  keys,
});

/** What planning sees of these grants, with these keys on GitHub now. */
export function withGrants(
  grants: readonly Grant[],
  onGithub: readonly string[],
  users: readonly CtUser[] = [],
): Around {
  const entries = grants.map((grant) => ({
    shelf: GRANT_RECORDS,
    key: `off/${grant.vmid}/${grant.user}`,
    value: grant as unknown as Json,
    run: grant.id,
    at: NOW,
  }));
  const alice = { id: 'alice', name: 'Alice', github: 'alice-hub' };
  return {
    kept: {
      entries: async (shelf) => entries.filter((entry) => entry.shelf === shelf),
      entry: async (shelf, key) => entries.find((entry) => entry.shelf === shelf && entry.key === key),
    },
    findPerson: async (text) => (text.replace('@', '') === 'alice' ? alice : undefined),
    people: [alice],
    github: {
      keys: async () => ({
        login: 'alice-hub',
        id: 7,
        keys: onGithub.map(githubKey),
        refused: [],
        at: NOW,
        fresh: true,
      }),
    },
    nodes: fakeNodes(['ovh1', 'ovh2', 'ovh3', 'ovh4'], {
      hello: helloWithoutVms,
      users: async () => users,
      dryRun: async () => ({ would: [] }),
    }),
  };
}
