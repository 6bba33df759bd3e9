import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { openTestNode } from '../test-node.ts';

const SHOWN = 'Type=simple\nNRestarts=3\nResult=success\nLoadState=loaded\nActiveState=active\nSubState=running\n';

/** Its lxc-attach writes down its arguments, and then plays the container. */
function opened(container = '') {
  const node = openTestNode({ questionWait: 4 });
  const attach = `#!/bin/sh\necho "called $*" >> ${node.folder}/entered\n${container}\n`;
  writeFileSync(join(node.folder, 'lxc-attach'), attach, { mode: 0o755 });
  node.write('state', 'RUNNING\n');
  for (const vmid of [103, 104, 205]) node.guest(vmid, 'memory: 512\n');
  const ask = async (question: string, fields = {}) =>
    (await node.ask('system.facts', { ask: { [question]: fields } })).answer;
  const units = async (vmids: number[], names = ['nginx']) =>
    (await ask('ctunits', { containers: vmids.map((vmid) => ({ vmid, units: names })) })).result.answers.ctunits.facts
      .containers;
  return { node, ask, units };
}

test('the node program enters only containers that it allows and that run here, and passes on only states', async () => {
  const { node, units } = opened(
    `printf '${SHOWN}Environment=secret\n\nLoadState=not-found\nActiveState=inactive\nResult=@here x\n'`,
  );
  expect(await units([103, 105, 205], ['postgresql@15-main', 'ngnix'])).toEqual([
    {
      vmid: 103,
      state: 'ok',
      facts: [
        {
          name: 'postgresql@15-main',
          load: 'loaded',
          active: 'active',
          sub: 'running',
          result: 'success',
          type: 'simple',
          restarts: 3,
        },
        { name: 'ngnix', load: 'not-found', active: 'inactive' },
      ],
    },
    { vmid: 105, state: 'absent', why: 'it is not on this node' },
    { vmid: 205, state: 'refused', why: expect.stringContaining('vmids') },
  ]);
  node.write('state', 'FROZEN\n');
  expect(await units([103])).toMatchObject([{ state: 'absent' }]);
  expect(node.read('entered')).toMatch(/^called -n 103 .* systemctl show .* -- postgresql@15-main ngnix\n$/);
});

test.each([
  ['exit 127', 'it has no systemd'],
  ['echo "System has not been booted with systemd as init system" >&2; exit 1', 'it has no systemd'],
  ['echo secret >&2; exit 1', 'its systemd does not answer'],
  ['echo hello', 'its systemctl printed a form that Bascule does not know'],
  ['yes', 'its systemd does not answer'],
])('the node program takes a container that does `%s` as unknown', async (container, why) => {
  expect(await opened(container).units([103])).toEqual([{ vmid: 103, state: 'failed', why }]);
});

test('the node program lets no container that hangs hold up another', async () => {
  const { units } = opened(`[ "$2" = 103 ] && sleep 3\nprintf '${SHOWN}'`);
  expect(await units([103, 104])).toMatchObject([{ state: 'hangs' }, { state: 'ok' }]);
});

test('the node program refuses what is not the name of one unit', async () => {
  const { ask } = opened();
  for (const unit of ['*', '--host=x', '/etc/shadow', 'a\n'])
    expect((await ask('ctunits', { containers: [{ vmid: 103, units: [unit] }] })).error.kind).toBe('bad-input');
});

test('the node program counts kills in the cgroups, without the containers that it does not allow', async () => {
  const { node, ask } = opened();
  const kills = async () => (await ask('oomkills')).result.answers.oomkills;
  expect((await kills()).state).toBe('absent');
  const events = (oom: number, killed: number) =>
    `low 0\nhigh 9\nmax 9\noom ${oom}\noom_kill ${killed}\noom_group_kill 0\n`;
  const container = (vmid: number, limit: string) => ({
    [`lxc/${vmid}/memory.events`]: events(3, 2),
    [`lxc/${vmid}/memory.events.local`]: events(1, 0),
    [`lxc/${vmid}/memory.max`]: `${limit}\n`,
  });
  const files = {
    'cgroup.controllers': 'memory\n',
    'system.slice/memory.events': events(1, 1),
    'user.slice/memory.events': events(0, 4),
    'qemu.slice/memory.events': events(0, 1),
    'lxc/memory.events': events(9, 9),
    ...container(103, '536870912'),
    ...container(104, 'max'),
    ...container(105, 'max'),
    ...container(205, 'max'),
  };
  const pathOf = (name: string) => join(node.folder, 'machine/sys/fs/cgroup', name);
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(pathOf(name)), { recursive: true });
    writeFileSync(pathOf(name), text);
  }
  rmSync(pathOf('lxc/105/memory.max'));
  expect((await kills()).facts).toMatchObject({
    own: { kills: 5, atLimit: 1 },
    vms: { kills: 1, atLimit: 0 },
    containers: [
      { vmid: 103, kills: 2, atLimit: 3, atOwnLimit: 1, limit: 536_870_912 },
      { vmid: 104, limit: null },
    ],
  });
});
