import { test } from 'vitest';
import type { Defaults } from '../../../../src/core/site/house-rules.ts';
import type { Grant } from '../../../../src/core/store/kept-records.ts';
import { defaults } from '../../../support/commands/call-command.ts';
import { grantEntry, keyOf, seen } from '../../../support/commands/fake-access.ts';
import { fakeGrant } from '../../../support/commands/fake-grants.ts';
import { fakeNodes } from '../../../support/commands/fake-nodes.ts';
import { around } from '../../../support/commands/scenario.ts';
import { createOnOvh1, expectDecision, having, house, type Row, records, refused, text } from './scenario.ts';
import { ALICE, BASE, calling, simple, template } from './ssh-cases.ts';

const sshRules = (parts: Partial<Defaults['ssh']>) => house({ ssh: { ...defaults.ssh, ...parts } });
const ACCESS = 'prepare, account, keys, jump, book';
const oldGrant = (more: Partial<Grant>) =>
  records(
    grantEntry(
      fakeGrant(103, {
        vmid: 100,
        user: 'alice',
        jump: { node: 'ovh2', account: 'jump', address: '10.1.0.100' },
        ...more,
      }),
    ),
  );
const forEver = sshRules({ longest: Number.POSITIVE_INFINITY, jump: undefined });
const lasts = (hours: number) => ({ access: having({ leaseSeconds: hours * 3600 }) });
const [WRITTEN, REQUESTER] = [
  sshRules({ isLeaseWritten: true }),
  around({ asker: { id: 'alice', name: 'Alice', roles: ['requester'], accounts: {}, isRequester: true } }),
];
const KEY = keyOf('alice');

// biome-ignore format: this is a table
test.each<Row>([
  ['a person counts once', { person: 'alice,twin' }, { steps: `create, start, ${ACCESS}` }, around({ findPerson: async () => ({ id: 'alice', name: 'Alice', github: 'alice' }) })],
  ['two people cannot share an account', { person: 'alice,twin' }, refused('conflict', 'alice and twin', 'person add person:… github:… name:…')],
  ['the config may forbid sudo', { ...ALICE, sudo: 'yes' }, refused('forbidden', 'house.ssh.sudo'), sshRules({ sudo: false })],
  ['it lasts 30 days, also with sudo', { ...ALICE, sudo: 'yes' }, lasts(720)],
  ['or as long as the site allows', ALICE, lasts(168), sshRules({ longest: 7 * 86_400 })],
  ['or as long as was typed', { ...ALICE, for: '2h' }, lasts(2)],
  ['a written lease holds, even one of the default length', ALICE, lasts(8), WRITTEN],
  ['but not for a requester', ALICE, lasts(720), WRITTEN, REQUESTER],
  ['terms need a person', { sudo: 'no', for: '2h' }, refused('bad-input', /^sudo: and for:/)],
  ['the bot must reach the jump host', ALICE, refused('unavailable', 'jump host ovh1'), around({ nodes: fakeNodes([]) })],
  ['with DHCP the jump host comes later', { ...ALICE, address: 'dhcp' }, { steps: 'create, start, prepare, account, keys, book', risks: [text('jump-later')] }],
  ['access to an earlier guest with its number is ended', ALICE, { steps: text('old jump') }, oldGrant({})],
  ['a script comes after the accounts', { ...ALICE, ...BASE }, { steps: `create, start, ${ACCESS}, setup, check sshd` }],
  ['it comes first for sudo', { ...ALICE, ...BASE, sudo: 'yes' }, { steps: `create, start, setup, ${ACCESS}` }, template('own')],
  ['and where the template lacks something', { ...ALICE, ...BASE }, { steps: `create, start, setup, ${ACCESS}` }, template('alpine-3.22-default')],
])('access to a new container: %s', (_name, input, expected, ...given) =>
  expectDecision(createOnOvh1, input, expected, simple, ...given),
);

test('access to a new container: it has no sudo and the usual time', () =>
  expectDecision(
    createOnOvh1,
    ALICE,
    {
      access: {
        people: [{ id: 'alice', login: 'alice', githubId: 7, user: 'alice', keys: [text(KEY.fingerprint)] }],
        sudo: false,
        leaseSeconds: 30 * 86_400,
        jump: defaults.ssh.jump,
      },
      installs: ['accounts', 'sshd'],
      risks: [],
      locks: ['guest/off/100', text('alice')],
    },
    simple,
    sshRules({ sudo: false }),
  ));

test('access to a new container: its record has the keys, the card and the address', () =>
  expectDecision(
    createOnOvh1,
    ALICE,
    {
      'step book': having({
        call: having({
          value: having({
            lines: [KEY.line],
            fingerprints: [KEY.fingerprint],
            from: '{stamp}',
            identity: text('BC:24:11'),
            jump: { node: 'ovh1', account: 'bascule-jump', address: '10.1.0.100' },
          }),
        }),
      }),
    },
    simple,
  ));

test('access to a new container: if it fails, the container stays and the command is given', () =>
  expectDecision(
    createOnOvh1,
    { ...ALICE, sudo: 'yes', for: '2h' },
    {
      'step prepare': calling(
        { vmid: 100, users: ['alice'], port: 22 },
        { sparesRest: text('CT 100', 'Then: /pve ssh grant person:alice vmid:100 for:2h sudo:yes') },
      ),
    },
    simple,
  ));

test('access to a new container: no end is a danger', () =>
  expectDecision(
    createOnOvh1,
    { ...ALICE, for: 'never' },
    {
      access: having({ leaseSeconds: null, jump: null }),
      risks: [text('no-')],
      'step keys': having({ sparesRest: text(/for:never$/) }),
    },
    simple,
    forEver,
  ));

test('access to a new container: unusable keys are counted, with each reason once', () =>
  expectDecision(
    createOnOvh1,
    ALICE,
    { risks: [text('keys-left-out: 2 keys', 'work: weak.')] },
    simple,
    around({
      github: {
        keys: async (login) =>
          seen(login, 7, [login], {
            refused: [
              { why: 'weak', type: 'ssh-rsa' },
              { why: 'weak', type: 'ssh-dss' },
            ],
          }),
      },
    }),
  ));

test.each<Row>(
  [{ vmid: 101 }, { user: 'bob' }, { cluster: 'lab' }].map(
    (other): Row => [
      `access with another ${Object.keys(other).join()} is left alone`,
      ALICE,
      { steps: `create, start, ${ACCESS}` },
      oldGrant(other),
    ],
  ),
)('access to a new container: %s', (_name, input, expected, ...given) =>
  expectDecision(createOnOvh1, input, expected, simple, ...given),
);
