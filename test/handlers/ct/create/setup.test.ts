import { expect, test } from 'vitest';
import type { BackupJob } from '../../../../src/core/cluster/cluster.ts';
import type { FailureKind } from '../../../../src/core/failure.ts';
import type { NodeReader } from '../../../../src/core/node-program/nodes.ts';
import type { Defaults } from '../../../../src/core/site/house-rules.ts';
import type { Grant } from '../../../../src/core/store/kept-records.ts';
import { defaults } from '../../../support/commands/call-command.ts';
import { grantEntry, keyOf, seen } from '../../../support/commands/fake-access.ts';
import { backupJob, fourNodes } from '../../../support/commands/fake-cluster-reader.ts';
import { fakeGrant } from '../../../support/commands/fake-grants.ts';
import { fakeNodes, helloWithoutVms } from '../../../support/commands/fake-nodes.ts';
import { all, around, failure, node, ssh, world } from '../../../support/commands/scenario.ts';
import {
  answers,
  CRASHES,
  config,
  crash,
  createOnOvh1,
  expectDecision,
  having,
  house,
  type Row,
  records,
  refused,
  right,
  text,
} from './scenario.ts';

const program = (more: Partial<NodeReader> = {}) =>
  ssh({ hello: helloWithoutVms, dryRun: async () => ({ would: [] }), ...more });
const people = around({
  findPerson: async (id) => ({ id, name: id, github: id === 'twin' ? 'alice' : id }),
  github: { keys: async (login) => seen(login, 7, [login]) },
});
const sshRules = (parts: Partial<Defaults['ssh']>) => house({ ssh: { ...defaults.ssh, ...parts } });
const script = (content: string) => house({ scripts: { base: { text: content, sha256: 'ab' } } });
const calling = (args: Record<string, unknown>, more = {}) =>
  having({ call: having({ node: 'ovh1', args: having(args) }), ...more });
const plain = config({
  unprivileged: false,
  onboot: false,
  protection: false,
  tags: [],
  pool: undefined,
  nameserver: undefined,
});
const simple = all(program(), people, config({ replicateTo: [] }), world({ backupJobs: [] }));
const ALICE = { person: 'alice' };
const BASE = { setup: 'base' };
const ACCESS = 'prepare, account, keys, jump, book';

// biome-ignore format: this is a table
test.each<Row>([
  ['options win, and tags add up', { cores: '4', protection: 'no', tags: 'web,chatops' }, { 'sent cores': 4, 'sent protection': 0, 'sent tags': 'chatops;web' }],
  ['a privileged one gets no nesting', {}, { 'sent unprivileged': 0, 'sent features': undefined, 'sent onboot': 0, 'sent tags': undefined }, plain, ssh({})],
  ['empty settings are not sent', {}, { 'sent nameserver': undefined, 'sent searchdomain': undefined, 'sent pool': undefined }, config({ nameserver: '', searchdomain: '', pool: '' })],
  ['the start can be undone', {}, { 'step start': having({ undo: [having({ call: having({ path: '/nodes/ovh1/lxc/100/status/stop' }) })] }) }],
  ['it may have all memory of its node', { memory: '64G' }, { risks: [] }],
  ['more is a danger', { memory: '65G' }, { risks: [text('more-memory-than-node')] }],
  ['unless the node does not tell its own', { memory: '65G' }, { risks: [] }, node('ovh1', { memoryTotal: undefined })],
  ['with SSH the bot offers to clear a lock', {}, { 'step create': having({ byHand: expect.arrayContaining([text('{root}ct unlock 100'), text('pct destroy')]) }) }],
  ['without it there are only shell commands', {}, { 'step create': having({ byHand: expect.not.arrayContaining([text(/^(?!ssh )/)]) }) }, around({ nodes: fakeNodes([]) })],
])('the settings of a new container: %s', (_name, input, expected, ...given) =>
  expectDecision(createOnOvh1, input, expected, simple, ...given),
);

test('the settings of a new container: the config gives them', () =>
  expectDecision(
    createOnOvh1,
    {},
    {
      'sent cores': 2,
      'sent memory': 2048,
      'sent nameserver': '10.1.0.53',
      'sent searchdomain': 'lan',
      'sent unprivileged': 1,
      'sent features': 'nesting=1',
      'sent onboot': 1,
      'sent protection': 1,
      'sent pool': 'chatops',
      pool: 'chatops',
      docker: false,
      mac: null,
      locks: ['guest/off/100'],
      target: having({ kind: 'guest', pool: 'chatops', protected: true }),
    },
    simple,
    config({ searchdomain: 'lan' }),
  ));

const refusing = (kind: FailureKind) => program({ dryRun: async () => failure(kind) });

// biome-ignore format: this is a table
test.each<Row>([
  ['Docker is allowed before the start', { docker: 'yes' }, { steps: 'create, features, start', 'step features': calling({ vmid: 100, nesting: true, keyctl: true }, { goesWith: 'create' }) }],
  ['it needs no start', { docker: 'yes', start: 'no' }, { steps: 'create, features' }],
  ['it needs an unprivileged container', { docker: 'yes' }, refused('conflict', 'privileged'), plain],
  ['it needs SSH', { docker: 'yes' }, refused('unavailable', /^docker: needs SSH/, 'leave it out'), around({ nodes: fakeNodes([]) })],
  ['so does a script', { docker: 'yes', ...BASE }, refused('unavailable', /^setup:, docker: need SSH/, 'leave them out'), around({ nodes: fakeNodes([]) })],
  ['a script is measured in bytes', BASE, { setup: { name: 'base', sha256: 'ab', bytes: 5, minutes: 20 }, 'step setup': calling({ script: '#!/é', run: '{run}' }) }, script('#!/é')],
  ['it is found in any case', BASE, { setup: having({ name: 'Base' }) }, house({ scripts: { Base: defaults.scripts['base']! } })],
  ['it may have 65000 characters', BASE, { steps: 'create, start, setup' }, script('#!/'.padEnd(65_000))],
  ['but no more', BASE, refused('bad-input', '65000'), script('#!/'.padEnd(65_001))],
  ['it must name its interpreter', BASE, refused('bad-input', '#!/'), script('echo')],
  ['an unknown one gets the choices', { setup: 'web' }, refused('not-found', 'script web', 'setup:base')],
  ['without any, an admin is needed', BASE, refused('not-found', 'house.scripts'), house({ scripts: {} })],
  ['scripts and people need a start', { ...BASE, ...ALICE, start: 'no' }, refused('bad-input', /^person: and setup:/)],
  ['the node need not know the container yet', BASE, { vmid: 100 }, refusing('not-found')],
  ['the jump account must exist', ALICE, refused('not-found', 'ovh1: '), refusing('not-found')],
  ['any other refusal counts', BASE, refused('forbidden', 'its own advice'), refusing('forbidden')],
  ['a bug is no refusal', BASE, CRASHES, program({ dryRun: crash })],
  ['the node must open privileged containers', BASE, refused('conflict', 'privileged'), plain, program({ hello: async (name) => ({ ...(await helloWithoutVms(name)), privileged: [] }) })],
])('Docker and scripts: %s', (_name, input, expected, ...given) =>
  expectDecision(createOnOvh1, input, expected, simple, ...given),
);

const template = (name: string) =>
  all(
    config({ template: name }),
    world({ templates: { ovh1: [{ name, storage: 'local', volid: `local:vztmpl/${name}_1_amd64.tar.zst` }] } }),
  );
const oldProgram = program({ accessSupport: async () => 'old' });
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
const KEY = keyOf('alice');

// biome-ignore format: this is a table
test.each<Row>([
  ['a person counts once', { person: 'alice,twin' }, { steps: `create, start, ${ACCESS}` }, around({ findPerson: async () => ({ id: 'alice', name: 'Alice', github: 'alice' }) })],
  ['two people cannot share an account', { person: 'alice,twin' }, refused('conflict', 'alice and twin', 'person add person:… github:… name:…')],
  ['the config may forbid sudo', { ...ALICE, sudo: 'yes' }, refused('forbidden', 'house.ssh.sudo'), sshRules({ sudo: false })],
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
        leaseSeconds: 8 * 3600,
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

// biome-ignore format: this is a table
test.each<Row>([
  ['Debian is ready', ALICE, { steps: 'create, start, account, keys, jump, book', installs: undefined, risks: [] }],
  ['it lacks sudo', { ...ALICE, sudo: 'yes' }, refused('conflict', 'lacks sudo,')],
  ['which a script may bring', { ...ALICE, ...BASE, sudo: 'yes' }, { risks: [text('sudo: alice')] }],
  ['Ubuntu has sudo', { ...ALICE, sudo: 'yes' }, { risks: [text('sudo: alice')] }, template('ubuntu-24.04-standard')],
  ['AlmaLinux lacks sshd', ALICE, refused('conflict', 'lacks the SSH server'), template('almalinux-10-default')],
  ['nobody sees whether a script brings that', { ...ALICE, ...BASE }, { risks: [text('cannot check')] }, template('rockylinux-9-default')],
  ['Alpine lacks everything', { ...ALICE, sudo: 'yes' }, refused('conflict', 'useradd', 'sshd', 'sudo'), template('alpine-3.22-default')],
  ['an unknown template is in doubt', ALICE, { installs: undefined, risks: [text('cannot check')] }, template('own')],
])('access where the node installs nothing: %s', (_name, input, expected, ...given) =>
  expectDecision(createOnOvh1, input, expected, simple, oldProgram, ...given),
);

const jobs = (...list: readonly Partial<BackupJob>[]) =>
  world({ backupJobs: list.map((parts, index) => backupJob(`job${index + 1}`, [103], parts)) });
const JOINS = { backupJobs: ['job1'], backupJob: 'job1', steps: 'create, start, backup-job' };
const staysIn = (...backupJobs: readonly string[]) => ({ backupJobs, steps: 'create, start' });
const NAMED = { backup: 'job1' };
const jobsHidden = answers({ backupJobs: async () => failure('no-privilege') });
const mayNotChangeJobs = world({ permissions: fourNodes().permissions });

test.each<Row>([
  ['a disabled one beside it does not count', {}, JOINS, jobs({ node: 'ovh1' }, { enabled: false, all: true })],
  ['of two, none is chosen', {}, staysIn(), jobs({}, {})],
  ['nor is that of another pool', {}, staysIn(), jobs({ pool: 'web' })],
  ['nor that of another node', {}, staysIn(), jobs({ node: 'ovh2' })],
  ['nor one that the bot cannot change', {}, staysIn(), mayNotChangeJobs, refusing('forbidden')],
  ['a bug is not taken for that', {}, CRASHES, mayNotChangeJobs, program({ hello: crash, dryRun: crash })],
  ['no means no', { backup: 'no' }, staysIn()],
  ['a job for all guests has it already', {}, staysIn('job1'), jobs({ all: true })],
  ['so has that of its pool', NAMED, staysIn('job1'), jobs({ pool: 'chatops', vmids: [] })],
  ['a named one is joined', NAMED, JOINS, jobs({}, {})],
  ['also that of its node', NAMED, JOINS, jobs({ node: 'ovh1' })],
  ['but not a disabled one', NAMED, refused('conflict', 'disabled'), jobs({ enabled: false })],
  ['nor one for another pool', NAMED, refused('conflict', 'pool web'), jobs({ pool: 'web' })],
  ['nor one for another node', NAMED, refused('conflict', 'on ovh2'), jobs({ node: 'ovh2' })],
  ['hidden jobs are unknown', {}, { backupJobs: undefined, steps: 'create, start' }, jobsHidden],
  ['none of them can be named', NAMED, refused('no-privilege'), jobsHidden],
])('the backup job: %s', (_name, input, expected, ...given) =>
  expectDecision(createOnOvh1, input, expected, simple, jobs({}), right('Sys.Modify'), ...given),
);

test('the backup job: the only one is joined, and its failure undoes nothing', () =>
  expectDecision(
    createOnOvh1,
    {},
    {
      ...JOINS,
      through: null,
      'step backup-job': having({
        alone: true,
        own: true,
        goesWith: 'create',
        call: having({ members: { change: 'join', vmids: [100] } }),
      }),
    },
    simple,
    jobs({}),
    right('Sys.Modify'),
  ));
