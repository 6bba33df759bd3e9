import { describe, expect, test } from 'vitest';
import { translateShellHabit } from '../../handlers/shell-habits.ts';
import { withChoicesListed } from '../../src/commands/list-choices.ts';
import { checkOptions, parseCommandText } from '../../src/commands/parse.ts';
import { answerOf, commandNamed, planOf } from '../support/commands/call-command.ts';
import { fourNodes } from '../support/commands/fake-cluster-reader.ts';
import { type Normal, normal } from '../support/commands/normal-cases.ts';
import { among, has, orRefusal } from '../support/commands/outcomes.ts';
import { registry } from '../support/commands/resolve-line.ts';

/** People's habits and the policies of sites rely on how the five jobs and `set` are typed and named. */

const ROOT = '/pve ';
const read = (line: string) =>
  withChoicesListed(parseCommandText(line, registry, translateShellHabit, ROOT), registry, ROOT);

describe.each<[string, string, string, Record<string, string>]>([
  ['ct create', 'ct.create', 'disruptive', { hostname: 'web', node: 'ovh1' }],
  ['ssh grant', 'ssh.grant', 'disruptive', { person: '@alice', vmid: '103' }],
  ['ssh extend', 'ssh.extend', 'disruptive', { person: '@alice', vmid: '103', for: '2d' }],
  ['ssh revoke', 'ssh.revoke', 'routine', { person: '@alice', vmid: '103' }],
  ['replication abort', 'replication.abort', 'routine', { vmid: '103' }],
  ['replication add', 'replication.add', 'routine', { vmid: '110', target: 'ovh4' }],
  ['replication disable', 'replication.disable', 'routine', { job: '103-0' }],
  ['replication enable', 'replication.enable', 'routine', { job: '103-0' }],
  ['replication keep', 'replication.disable', 'routine', { node: 'ovh3' }],
  ['replication remove', 'replication.remove', 'disruptive', { job: '103-0' }],
  ['replication renew', 'replication.renew', 'disruptive', { job: '103-0' }],
  ['replication run', 'replication.run', 'routine', { job: '103-0' }],
  ['replication list', 'replication.list', 'read', { vmid: '103' }],
  ['replication missing', 'replication.missing', 'read', {}],
  ['quorum', 'quorum.show', 'read', { cluster: 'demo' }],
  [
    'file restore',
    'file.restore',
    'routine',
    { vmid: '103', path: '/etc/nginx/nginx.conf', from: 'autodaily261114020001' },
  ],
  ['file undo', 'file.undo', 'routine', { id: 'r-7' }],
  ['set', 'guest.set', 'routine', { vmid: '103' }],
])('%s', (name, action, risk, options) => {
  test(`is known to policies as the ${risk} action ${action}`, () => {
    expect(commandNamed(name)).toMatchObject({ action, risk });
  });

  test('works with its first options typed without their names', async () => {
    expect(read([name, ...Object.values(options)].join(' ')).options).toEqual(options);
    const world = fourNodes();
    world.permissions['/']?.push('VM.Config.Options');
    const [usual, prepare, around]: Normal = normal[name] ?? [{ onboot: 'no' }, () => {}];
    prepare(world);
    if (risk === 'read') expect((await answerOf(name, options, world)).tone).not.toBe('bad');
    else expect((await planOf(name, { ...usual, ...options }, world, around)).steps).not.toEqual([]);
  });

  test('has examples, which all lead to it', () => {
    expect(new Set(commandNamed(name).examples.map((line) => read(line).command.name))).toEqual(new Set([name]));
  });
});

test.each([
  ['votes', 'quorum'],
  ['pvecm', 'quorum'],
  ['pvesr', 'replication list'],
  ['pvesr create-local-job 103-0 ovh3', 'replication add vmid:103 target:ovh3'],
  ['pvesr disable 103-0', 'replication disable job:103-0'],
  ['pvesr enable 103-0', 'replication enable job:103-0'],
  ['pvesr delete 103-0', 'replication remove job:103-0'],
  ['pvesr run --id 103-0', 'replication run job:103-0'],
  ['pct set 103 --onboot 1', 'set vmid:103 onboot:1'],
  ['ct create web image:debian-13', 'ct create web template:debian-13'],
  ['file restore 103 /etc/hosts', 'file versions 103 /etc/hosts'],
])('"%s" means "%s"', (typed, meant) => {
  expect(read(typed)).toEqual(read(meant));
});

test.each([
  ['ct create web', 'start', 'yes'],
  ['ct create web', 'sudo', 'yes'],
  ['ct create web', 'docker', 'yes'],
  ['ct create web', 'protection', 'yes'],
  ['ssh grant @alice 103', 'sudo', 'yes'],
  ['ssh grant @alice 103', 'jump', 'yes'],
  ['ssh grant @alice 103', 'stopped', 'wait'],
  ['ssh revoke @alice', 'account', 'keep'],
  ['quorum', 'details', 'yes'],
  ['set 103', 'onboot', 'yes'],
])('"%s %s:perhaps" is refused with the example %s', async (line, option, value) => {
  const refusal = await orRefusal(async () => checkOptions(read(`${line} ${option}:perhaps`), ROOT));
  expect(refusal).toMatchObject({ kind: 'bad-input', next: has(` ${option}:${value}`) });
});

test.each(['refuse', 'wait'])('a grant for a stopped guest can be told to %s', (stopped) => {
  expect(checkOptions(read(`ssh grant @alice 103 stopped:${stopped}`), ROOT)).toMatchObject({ stopped });
});

test.each([
  ['ct create', ['VM.Allocate', 'VM.PowerMgmt']],
  ['set', ['VM.Config.Options', 'VM.Config.Network']],
])('%s asks that the token gets %j', (name, needed) => {
  expect(commandNamed(name).privileges?.flatMap(({ privileges }) => privileges)).toEqual(among(...needed));
});

test.each(['enable', 'disable'])('the way to %s a job by hand is pvesr with that verb', (verb) => {
  const command = commandNamed(`replication ${verb}`);
  const options = checkOptions(read(`replication ${verb} 103-0`), ROOT);
  expect(JSON.stringify(command.byHand?.(options as never, {}))).toMatch(new RegExp(`pvesr\\W+${verb}\\W+103-0`));
});

test.each<[string, string, object]>([
  ['ssh grant', 'needs SSH', { needsSsh: { verbs: ['ct.keys.set'] } }],
  ['ssh extend', 'needs SSH', { needsSsh: { verbs: ['ct.keys.set'] } }],
  ['file undo', 'needs SSH', { needsSsh: { verbs: ['file.undo'] } }],
  ['file undo', 'suggests requests', { options: { id: { completes: 'request', example: has('id:') } } }],
  ['file restore', 'explains by itself what works without SSH', { needsSsh: { planExplains: true } }],
  ['file restore', 'is not planned just to check a button', { plansSlowly: true }],
  ['replication list', 'joins all clusters in one table', { everyCluster: 'rows' }],
  ['replication missing', 'answers for every cluster', { everyCluster: true }],
  ['quorum', 'answers for every cluster', { everyCluster: true }],
])('%s %s', (name, _, traits) => {
  expect(commandNamed(name)).toMatchObject(traits);
});
