import type { CtKey, CtUser } from '../../../src/core/node-program/nodes.ts';
import type { FetchedGithubKeys, GithubKey } from '../../../src/core/people/github.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import { ed25519, fingerprint } from '../../support/platforms/github-keys.ts';

export const SEEN_AT = Date.UTC(2026, 10, 21, 8);
export const [OLD, NEW, OTHER] = [ed25519('old'), ed25519('new'), ed25519('other')];

export const githubKey = (line: string, bits?: number): GithubKey => ({
  type: line.split(' ')[0]!,
  fingerprint: fingerprint(line),
  line,
  ...(bits ? { bits } : {}),
});
export const seen = (lines: readonly string[], more: Partial<FetchedGithubKeys> = {}): FetchedGithubKeys => ({
  login: 'alice-hub',
  id: 7,
  keys: lines.map((line) => githubKey(line)),
  refused: [],
  at: SEEN_AT,
  fresh: true,
  ...more,
});
export const grant = (more: Partial<Grant> = {}, lines: readonly string[] = [OLD]): Grant => ({
  id: 'r1',
  cluster: 'off',
  vmid: 103,
  identity: 'BC:24:11:00:00:67',
  guest: 'robotoff',
  person: 'alice',
  login: 'alice-hub',
  githubId: 7,
  user: 'alice-hub',
  sudo: false,
  lines,
  fingerprints: lines.map(fingerprint),
  from: '20261120T080000Z',
  until: '20261122T080000Z',
  ...more,
});
export const LEASE = 'expiry-time="20261122080000Z"';
export const ours = (line: string, more: Partial<CtKey> = {}): CtKey => ({
  file: '/home/alice-hub/.ssh/authorized_keys',
  line: 1,
  type: line.split(' ')[0]!,
  fingerprint: fingerprint(line),
  options: LEASE,
  comment: 'bascule:r1',
  marker: 'bascule:r1',
  ours: true,
  ...more,
});
export const foreign = (line: string, more: Partial<CtKey> = {}): CtKey => {
  const { marker: _, ...key } = ours(line, { options: '', comment: 'by hand', ours: false, ...more });
  return key;
};
export const user = (keys: readonly CtKey[], more: Partial<CtUser> = {}): CtUser => ({
  name: 'alice-hub',
  uid: 1001,
  shell: '/bin/bash',
  home: '/home/alice-hub',
  locked: true,
  expired: false,
  sudo: false,
  ourSudo: false,
  sudoers: { allows: 'none' },
  groups: [],
  ours: true,
  note: '',
  troubles: [],
  keys,
  ...more,
});
