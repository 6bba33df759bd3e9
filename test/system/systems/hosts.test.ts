import { type ChildProcess, spawn } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { clockTroubles, nodeClockAnswer } from '../../../src/monitoring/systems/hosts/clocks.ts';
import { type NodeWorld, openNode } from '../../adapters/ssh/agent/world.ts';

/** The program on the nodes asks a real chronyd, and a systemctl that prints what its manual says. */

const CHRONYD = '/usr/sbin/chronyd';
if (!existsSync(CHRONYD)) console.log('skipped: chrony is not installed');

let node: NodeWorld;
const daemons: { child: ChildProcess; closed: Promise<unknown> }[] = [];

async function stopDaemons(): Promise<void> {
  for (const { child, closed } of daemons.splice(0)) {
    child.kill();
    await closed;
  }
}
afterEach(async () => {
  await stopDaemons();
  node.remove();
});

function tool(name: string, script: string): void {
  mkdirSync(join(node.folder, 'tools'), { recursive: true });
  writeFileSync(join(node.folder, 'tools', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
}
const ask = async (question: string) =>
  (await node.ask('system.facts', { ask: { [question]: {} } })).answer.result.answers[question];

/** With -x it never sets the clock, and with directives as arguments it reads no config that names servers. */
function chronyd(name: string, ...directives: string[]): void {
  const own = [`pidfile ${node.folder}/${name}.pid`, `bindcmdaddress ${node.folder}/${name}.sock`, 'cmdport 0'];
  const child = spawn(CHRONYD, ['-x', '-d', '-4', '-U', '-t', '60', '-u', userInfo().username, ...own, ...directives], {
    stdio: 'ignore',
  });
  daemons.push({ child, closed: once(child, 'close') });
}

test.skipIf(!existsSync(CHRONYD))(
  'a real chrony has no server, then a clock that is off, then is stopped',
  async () => {
    node = openNode();
    const silent = createSocket('udp4').bind(0, '127.0.0.1').unref();
    await once(silent, 'listening');
    const { port } = silent.address();
    tool('chronyc', `exec /usr/bin/chronyc -h ${node.folder}/node.sock "$@"`);
    const says = () =>
      expect.poll(
        async () => {
          const facts = nodeClockAnswer.parse((await ask('clock')).facts);
          return clockTroubles('ovh1', { good: { at: 0, facts } })[0]?.means[0];
        },
        { timeout: 25_000, interval: 200 },
      );
    chronyd('node', 'port 0', `server 127.0.0.1 port ${port} minpoll -2 maxpoll -2 iburst offset 30`);
    await says().toContain('no time server');
    await once(silent.close(), 'close');
    chronyd('server', `port ${port}`, 'bindaddress 127.0.0.1', 'allow 127.0.0.1', 'local stratum 8');
    await says().toMatch(/The clock is (29|30) s off/);
    await stopDaemons();
    await says().toContain('Chrony does not answer');
  },
  60_000,
);

test('of failed units only the names leave the node', async () => {
  node = openNode();
  tool('systemctl', `echo '[{"unit":"été 2.service","active":"failed","description":"mount -o password=x"}]'`);
  expect(await ask('units')).toEqual({ state: 'ok', facts: { failed: ['été 2.service'] } });
});

test.each([
  ['units', 'systemctl', ['[{"unit":"a.serv', '0 loaded units listed.', '[{"name":"a"}]', '{}']],
  ['clock', 'chronyc', ['7F000001,127.0.0.1,9,1.0,0.1', 'Leap status : Normal', '0,,0,0.0,0.0,0,0,0,0,0,0,0,0,Nor']],
])('%s: no program is absent; nothing, half an answer or another form is no answer', async (question, name, texts) => {
  node = openNode();
  expect((await ask(question)).state).toBe('absent');
  for (const text of ['', ...texts]) {
    tool(name, `echo '${text}'`);
    expect((await ask(question)).state).toBe('failed');
  }
});

test('a systemctl that hangs is said to', async () => {
  node = openNode({ questionWait: 2 });
  tool('systemctl', 'exec sleep 10');
  expect((await ask('units')).state).toBe('hangs');
});

test('a pinned kernel is read from its file', async () => {
  node = openNode();
  expect((await ask('kernelpin')).facts).toEqual({ pinned: null });
  mkdirSync(join(node.folder, 'machine/etc/kernel'), { recursive: true });
  node.write('machine/etc/kernel/proxmox-boot-pin', '6.8.12-9-pve\n');
  expect((await ask('kernelpin')).facts).toEqual({ pinned: '6.8.12-9-pve' });
});

test('the size of the cache of ZFS is read from the kernel, and is never guessed', async () => {
  node = openNode();
  expect((await ask('arc')).state).toBe('absent');
  mkdirSync(join(node.folder, 'machine/proc/spl/kstat/zfs'), { recursive: true });
  const head = 'name                            type data\nhdr_size                        4    512\n';
  node.write('machine/proc/spl/kstat/zfs/arcstats', head);
  expect((await ask('arc')).state).toBe('failed');
  node.write('machine/proc/spl/kstat/zfs/arcstats', `${head}size                            4    34359738368\n`);
  expect((await ask('arc')).facts).toEqual({ bytes: 34_359_738_368 });
});
