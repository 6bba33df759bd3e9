import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { eachTestHasContainer, node } from '../container.ts';

eachTestHasContainer();

const states = new URL('../../../../fixtures/recordings/programs/corosync/', import.meta.url).pathname;
const stand = (program: string, path: string) => {
  const text = readFileSync(join(states, path), 'utf8');
  const code = /^## exit (\d+)/m.exec(text)![1];
  node.write(`said.${program}`, text.slice(text.indexOf('## stdout\n') + 10, text.indexOf('## stderr')));
  writeFileSync(join(node.folder, program), `#!/bin/sh\ncat "$(dirname "$0")/said.${program}"; exit ${code}\n`, {
    mode: 0o755,
  });
};
const replay = async (path: string) => {
  stand('quorumtool', path);
  return (await node.ask('quorum.facts', {})).answer;
};

test('quorum.facts reads every recorded state as the text says it', async () => {
  const files = readdirSync(states, { recursive: true })
    .map(String)
    .filter((path) => path.endsWith('quorumtool-siH.txt'));
  expect(files.length).toBeGreaterThan(15);
  for (const file of files) {
    const text = readFileSync(join(states, file), 'utf8');
    const answer = await replay(file);
    const yes = /^Quorate: +Yes/m.test(text);
    if (!/^Quorate:/m.test(text)) {
      expect(answer.error.kind, file).toBe('unavailable');
      continue;
    }
    expect(answer.result.quorate, file).toBe(yes);
    expect(answer.result.members.length, file).toBe(text.match(/^0x/gm)!.length);
    expect(
      answer.result.members.filter((one: { local: boolean }) => one.local),
      file,
    ).toHaveLength(1);
  }
});

test('quorum.facts tells a node that lost its qdevice, with whom it sees and what is missing', async () => {
  const { result } = await replay('2n-qdevice-split/pve-b.quorumtool-siH.txt');
  expect(result).toEqual({
    quorate: false,
    expected: 3,
    total: 1,
    needed: 2,
    blocked: true,
    flags: ['Qdevice'],
    members: [
      { nodeid: 2, votes: 1, qdevice: 'A,NV,NMW', name: '10.10.0.2', local: true, votesWhenUp: null },
      { nodeid: 0, votes: 0, qdevice: null, name: 'Qdevice', local: false, votesWhenUp: 1 },
    ],
    links: null,
  });
});

test('quorum.facts tells whom it reaches over which link, as every recorded state has it', async () => {
  const files = readdirSync(states, { recursive: true })
    .map(String)
    .filter(
      (path) =>
        path.endsWith('pve-a.cfgtool-s.txt') && existsSync(join(states, path.replace('cfgtool-s', 'quorumtool-siH'))),
    );
  expect(files.length).toBeGreaterThan(15);
  for (const file of files) {
    const text = readFileSync(join(states, file), 'utf8');
    stand('cfgtool', file);
    const { result, error } = await replay(file.replace('cfgtool-s', 'quorumtool-siH'));
    if (error) continue;
    const peers = (result.links ?? []).flatMap((one: { peers: { connected: boolean }[] }) => one.peers);
    expect(peers.length, file).toBe(text.match(/\t(dis)?connected$/gm)?.length ?? 0);
    expect(peers.filter((one: { connected: boolean }) => one.connected).length, file).toBe(
      text.match(/\tconnected$/gm)?.length ?? 0,
    );
  }
  stand('cfgtool', '3n-one-link-of-pve-b-down/pve-a.cfgtool-s.txt');
  const { result } = await replay('3n-one-link-of-pve-b-down/pve-a.quorumtool-siH.txt');
  const peers = (two: boolean) => [
    { nodeid: 2, connected: two },
    { nodeid: 3, connected: true },
  ];
  expect(result.links).toEqual([
    { link: 0, peers: peers(true) },
    { link: 1, peers: peers(false) },
  ]);
});
