import { mkdirSync } from 'node:fs';
import { beforeEach, expect, test } from 'vitest';
import { openTestNode } from '../test-node.ts';
import type { NodeWorld } from '../world.ts';

/** The real program reads what Linux 6 writes into /proc/net/tcp of a container. */
let node: NodeWorld;
beforeEach(() => {
  node = openTestNode();
  node.guest(103, 'net0: name=eth0,hwaddr=BC:24:11:00:01:03\n');
  mkdirSync(node.inside('/proc/net'), { recursive: true });
});

const HEAD = '  sl  local_address rem_address   st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode\n';
const socket = (n: number, local: string, state: string, peer = '00000000:0000') =>
  `   ${n}: ${local} ${peer} ${state} 00000000:00000000 00:00000000 00000000     0        0 21 1 0000000000000000 100 0 0 10 0\n`;
const ANY = '0'.repeat(32);

function listens(): void {
  node.write(
    'root/proc/net/tcp',
    HEAD +
      socket(0, '00000000:0050', '0A') +
      socket(1, '0100007F:1538', '0A') +
      socket(2, '6700010A:01BB', '0A') +
      socket(3, '00000000:9C41', '0A') +
      socket(4, '0100007F:0CEA', '01', '0100007F:8000'),
  );
  node.write('root/proc/net/tcp6', HEAD + socket(0, `${ANY}:0016`, '0A', `${ANY}:0000`));
}

test('ports on all addresses or loopback, without connections and ports that change at each start', async () => {
  listens();
  const { answer } = await node.ask('ct.ports', { vmid: 103 });
  expect(answer.result).toEqual({ vmid: 103, ports: [22, 80, 5432] });
  expect((await node.ask('ct.ports', { vmid: 103, wanted: [80, 22] })).answer.ok).toBe(true);
});

test('a port that is missing is named', async () => {
  listens();
  const { answer } = await node.ask('ct.ports', { vmid: 103, wanted: [80, 443] }, 'probe');
  expect(answer.result).toEqual({ state: 'absent', evidence: 'no program listens on port 443' });
});

test('a container without IPv6 has ports too', async () => {
  node.write('root/proc/net/tcp', HEAD + socket(0, '00000000:0050', '0A'));
  expect((await node.ask('ct.ports', { vmid: 103 })).answer.result.ports).toEqual([80]);
});
