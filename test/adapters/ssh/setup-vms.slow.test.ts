import { beforeEach, expect, test } from 'vitest';
import { ADD_VERBS_SCRIPT, ADD_VMS_SCRIPT, WIDEN_VERBS_SCRIPT } from '../../../adapters/ssh/setup-vms.ts';
import { isChangingVerb, MONITORING_VERBS, VERB_NAMES } from '../../../src/core/verbs/index.ts';
import { eachTestHasContainer, node } from './agent/container.ts';
import { addVm, allow, path, vmid } from './agent/guests/vm-with-agent.ts';
import { OPEN_CONFIG, run } from './agent/world.ts';

eachTestHasContainer();
beforeEach(addVm);

test('the script of setup node --verbs adds only verbs that the installed program has', async () => {
  const add = (...verbs: string[]) =>
    run(['perl', '-', path('bascule-node'), path('bascule-node.json'), ...verbs], ADD_VERBS_SCRIPT, '/usr/bin/env');
  allow({ verbs: ['hello'] });
  expect(await add('ct.ssh.prepare', 'hello')).toMatchObject({ code: 0, stderr: '' });
  expect((await add('ct.users', 'ct.newer')).stderr).toContain('has no ct.newer. First run: bascule node update');
  expect((await node.ask('hello', {})).answer.result.verbs).toEqual(['ct.ssh.prepare', 'hello']);
});

test('the script of setup node --vms allows a whole range, only adds, and leaves the config of an older program alone', async () => {
  const add = (...vms: string[]) =>
    run(['perl', '-', path('bascule-node'), path('bascule-node.json'), ...vms], ADD_VMS_SCRIPT, '/usr/bin/env');
  allow({ vms: [] });
  await add(`100-${vmid}`);
  // The call gets as far as the guest agent, which answers nonsense here.
  expect((await node.ask('ct.users', { vmid })).answer.error.kind).toBe('unavailable');
  allow({ verbs: ['hello'], vms: [vmid] });
  expect(await add('102', '150-160')).toMatchObject({ code: 0, stderr: '' });
  expect(await add('150-160')).toEqual({ code: 0, stdout: '', stderr: '' });
  expect((await add('110', '300')).stderr).toContain('300 is not in its vmids');
  expect((await node.ask('hello', {})).answer.result).toMatchObject({
    vms: ['102', '150-160'],
    verbs: ['hello'],
    jump: OPEN_CONFIG.jump,
  });
  node.write(
    'bascule-node',
    "our $VERSION = '1.8.0'; sub node_config { {} } sub trusted_text { '{}' } use JSON::PP; 1;\n",
  );
  expect((await add('110')).stderr).toContain('the program is 1.8.0, and VMs need 1.9.0');
  expect(node.read('bascule-node.json')).not.toContain('110');
});

test('a node that is set up for watching refuses changes and files until it is widened, and a list of root’s own stays', async () => {
  const widened = async () => {
    const words = ['perl', '-', path('bascule-node'), path('bascule-node.json'), ...VERB_NAMES];
    expect(await run(words, WIDEN_VERBS_SCRIPT, '/usr/bin/env')).toMatchObject({ code: 0, stderr: '' });
    return JSON.parse(node.read('bascule-node.json')).verbs.toSorted();
  };
  expect(MONITORING_VERBS.filter(isChangingVerb)).toEqual([]);
  allow({ verbs: [...MONITORING_VERBS, 'unit.log', 'update.list'] });
  const { answer } = await node.ask('file.show', { vmid: 103, path: '/etc/hosts', from: 'live' });
  expect(answer.error.why).toBe('this node does not allow file.show');
  expect(await widened()).toEqual(VERB_NAMES);
  for (const verbs of [['hello', 'system.facts'], VERB_NAMES.filter((verb) => verb !== 'update.install')]) {
    allow({ verbs });
    expect(await widened()).toEqual(verbs);
  }
});
